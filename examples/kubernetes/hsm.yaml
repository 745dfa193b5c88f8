# hsmbridge in Kubernetes: see README.md beside this file.
apiVersion: v1
kind: Secret
metadata:
  name: hsm
# The first start replaces each empty password with a random one, and the volume keeps it.
stringData:
  HSM_USER: crypto_user
  HSM_PASSWORD: ""
  HSMBRIDGE_ADMIN_PASSWORD: ""
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: hsm
spec:
  # A disk of one node: an HSM can lose keys on a network file system, such as NFS or EFS.
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 1Gi
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: hsm
spec:
  # Only one pod at a time can serve a volume.
  replicas: 1
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app: hsm
  template:
    metadata:
      labels:
        app: hsm
    spec:
      automountServiceAccountToken: false
      # Otherwise each Service becomes variables, such as HSM_PORT=tcp://..., beside those that hsmbridge reads.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        # OpenShift chooses the user and the group itself: remove fsGroup there.
        fsGroup: 1000
        # Otherwise each mount opens all files to the group, and hsmbridge closes them again with a warning.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: hsm
          image: hsmbridge
          imagePullPolicy: IfNotPresent
          env:
            # The host name for clients, which is the name of the Service.
            - name: HSMBRIDGE_HOST
              value: hsm
            # The identifier that applications give to configure-jce --cluster-id. Only the first start chooses it:
            # remove this for a volume that already has a cluster.
            - name: HSMBRIDGE_CLUSTER_ID
              value: cluster-abcdefghijk
          envFrom:
            - secretRef:
                name: hsm
          ports:
            - name: aws
              containerPort: 4566
            - name: cluster
              containerPort: 2223
          startupProbe:
            httpGet: {path: /console/login, port: aws}
            periodSeconds: 1
            failureThreshold: 120
          readinessProbe:
            httpGet: {path: /console/login, port: aws}
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {path: /console/login, port: aws}
            timeoutSeconds: 5
          resources:
            requests: {cpu: 100m, memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /data
      volumes:
        - name: data
          persistentVolumeClaim:
            claimName: hsm
---
apiVersion: v1
kind: Service
metadata:
  name: hsm
spec:
  selector:
    app: hsm
  ports:
    - name: aws
      port: 4566
      targetPort: aws
    - name: cluster
      port: 2223
      targetPort: cluster
