# The Helm chart in a real Kubernetes (README.md).
integration_script(kubernetes run.sh 3400 long ${bin} ${CMAKE_BINARY_DIR}/kubernetes)
