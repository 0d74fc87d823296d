apiVersion: v2
name: catena
description: A strongly consistent, S3-compatible object store
type: application
version: 0.6.1
appVersion: 0.6.1
kubeVersion: ">=1.25.0-0"
