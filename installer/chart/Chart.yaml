apiVersion: v2
name: gatehouse
description: Three nodes of Gatehouse, for identity verification. The manual's page "Containers" is the guide.
# 'make release' writes the release's version here.
version: 0.0.0
appVersion: "0.0.0"
# The image has no shell, so the pause before a stop needs the sleep action.
kubeVersion: ">=1.30.0-0"
