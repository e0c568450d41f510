apiVersion: v2
name: actors
description: A cluster of Actors nodes with disks, which are an application or plain nodes.
version: 0.6.0
kubeVersion: ">= 1.30.0-0"
