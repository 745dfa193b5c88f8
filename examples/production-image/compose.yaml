# Runs the production image, unchanged, against hsmbridge: see README.md beside this file.
services:
  hsm:
    image: ${IMAGE:-hsmbridge}
    command: [--test-credentials]
    environment:
      HSMBRIDGE_HOST: hsm
      HSMBRIDGE_CLIENT: /client
      HSMBRIDGE_CLUSTER_ID: cluster-abcdefghijk
      HSM_USER: signer
      HSM_PASSWORD: ${HSM_PASSWORD:?choose a password of 8 to 32 characters}
    volumes:
      - client:/client
      - data:/data

  signer:
    image: ${SIGNER_IMAGE:-signer}
    build: .
    depends_on:
      hsm:
        condition: service_healthy
    environment:
      # As in production:
      CLUSTER_ID: cluster-abcdefghijk
      AWS_REGION: us-east-1
      HSM_USER: signer
      HSM_PASSWORD: ${HSM_PASSWORD}
      # Only here:
      AWS_ENDPOINT_URL: http://hsm:4566
      AWS_ACCESS_KEY_ID: test
      AWS_SECRET_ACCESS_KEY: test
      JAVA_TOOL_OPTIONS: -Xbootclasspath/a:/opt/cloudhsm/lib/cloudhsm-jce.jar
    volumes:
      # Without nocopy, the empty volume is filled with AWS's client from the image.
      - client:/opt/cloudhsm:nocopy

volumes:
  client:
  data:
