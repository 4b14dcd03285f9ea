apiVersion: skep.dev/v1
kind: FloatingAddress
metadata:
  name: public
spec:
  address: 10.99.0.100
