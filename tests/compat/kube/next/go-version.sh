# shellcheck shell=bash
# Sourced for the module in this folder: Kubernetes 1.38 needs Go 1.27, which the go command fetches.
export GOTOOLCHAIN=go1.27.3
