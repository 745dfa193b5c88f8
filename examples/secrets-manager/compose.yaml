# Runs an image that needs CloudHSM and Secrets Manager against hsmbridge and moto: see README.md beside this file.
x-aws: &aws
  AWS_REGION: us-east-1
  AWS_DEFAULT_REGION: us-east-1
  AWS_ACCESS_KEY_ID: test
  AWS_SECRET_ACCESS_KEY: test
  # CloudHSM's calls go to hsmbridge, and all others to moto.
  AWS_ENDPOINT_URL: http://moto:5000
  AWS_ENDPOINT_URL_CLOUDHSM_V2: http://hsm:4566

services:
  hsm:
    image: ${IMAGE:-hsmbridge}
    command: [--test-credentials]
    environment:
      HSMBRIDGE_HOST: hsm
      HSMBRIDGE_CLIENT: /client
      HSMBRIDGE_CLUSTER_ID: cluster-abcdefghijk
      HSMBRIDGE_CA_CERT: /test-ca.crt
      HSMBRIDGE_CA_KEY: /test-ca.key
      HSM_USER: signer
      HSM_PASSWORD: ${HSM_PASSWORD:?choose a password of 8 to 32 characters}
    volumes:
      - client:/client
      - data:/data
      - ./test-ca.crt:/test-ca.crt:ro
      - ./test-ca.key:/test-ca.key:ro

  moto:
    image: ${MOTO_IMAGE:-docker.io/motoserver/moto:5.2.3}
    entrypoint: [moto_server, --host, 0.0.0.0, --port, "5000"]
    healthcheck:
      # Not a list, because Podman 4.3 would split its items at each space.
      test: python3 -c "import socket; socket.create_connection(('127.0.0.1', 5000))"
      interval: 2s
      start_period: 60s

  store-secrets:
    # It needs only the AWS CLI, which the application's image has.
    image: ${ORDERS_IMAGE:-orders}
    entrypoint: [/opt/setup/store-secrets.sh]
    depends_on:
      moto:
        condition: service_healthy
    environment:
      <<: *aws
      HSM_PASSWORD: ${HSM_PASSWORD}
    volumes:
      - ./store-secrets.sh:/opt/setup/store-secrets.sh:ro
      - ./test-ca.crt:/opt/setup/test-ca.crt:ro

  orders:
    image: ${ORDERS_IMAGE:-orders}
    depends_on:
      hsm:
        condition: service_healthy
      store-secrets:
        condition: service_completed_successfully
    environment:
      <<: *aws
      CLUSTER_ID: cluster-abcdefghijk
    volumes:
      - client:/opt/cloudhsm:nocopy

volumes:
  client:
  data:
