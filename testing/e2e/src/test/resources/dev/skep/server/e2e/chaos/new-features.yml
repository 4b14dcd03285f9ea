# A stack that the previous release does not support.
name: features
services:
  cache:
    image: "@WEB_IMAGE@"
    volumes: [/cache]
    deploy: {replicas: 0}
    x-skep: {data: {/cache: disposable}}
