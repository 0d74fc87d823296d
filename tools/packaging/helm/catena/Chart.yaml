apiVersion: v2
name: catena
description: A strongly consistent, S3-compatible object store
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.25.0-0"
