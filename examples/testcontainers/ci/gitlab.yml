# IMAGE is a variable of the project: where your registry has the image of hsmbridge.
test:
  image: maven:3-eclipse-temurin-21
  services:
    # Maven gets the jars from this container. The tests start their own, in the next one.
    - name: $IMAGE
      alias: hsm
    - docker:dind
  variables:
    DOCKER_HOST: tcp://docker:2375
    DOCKER_TLS_CERTDIR: ""
  script:
    - mvn --batch-mode --settings ci/settings.xml verify -Dimage="$IMAGE"
