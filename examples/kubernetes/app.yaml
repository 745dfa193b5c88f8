# Your own image, with hsmbridge's tree in the place of AWS's client: see README.md beside this file.
apiVersion: v1
kind: Pod
metadata:
  name: signer
spec:
  restartPolicy: Never
  # Otherwise the Service hsm becomes variables, such as HSM_PORT=tcp://...
  enableServiceLinks: false
  initContainers:
    - name: client
      image: hsmbridge
      imagePullPolicy: IfNotPresent
      command: [hsmbridge, install-client, --into, /client, --shared, --configure]
      envFrom:
        - secretRef:
            name: hsm-login
      securityContext:
        runAsNonRoot: true
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      volumeMounts:
        - name: client
          mountPath: /client
  containers:
    - name: signer
      image: signer
      imagePullPolicy: IfNotPresent
      env:
        - name: CLUSTER_ID
          value: cluster-abcdefghijk
        - name: JAVA_TOOL_OPTIONS
          value: -Xbootclasspath/a:/opt/cloudhsm/lib/cloudhsm-jce.jar
        - name: OPENSSL_ENGINES
          value: /opt/cloudhsm/lib/engines
      # AWS's endpoints, an access key, HSM_USER and HSM_PASSWORD.
      envFrom:
        - secretRef:
            name: hsm-login
      volumeMounts:
        - name: client
          mountPath: /opt/cloudhsm
  volumes:
    - name: client
      emptyDir: {}
