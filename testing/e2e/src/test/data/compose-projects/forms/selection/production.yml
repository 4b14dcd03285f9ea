services:
  app: {environment: {FILE: production}}
