# A comment.
password: ENC[AES256_GCM,data:69F8Jew/+Q==,iv:OmJgpGEaj5aiLupGU1NVwcuvaSKCR0r6uBPuoBFDyR0=,tag:2WCVqBThlAU+xsa0AjJnCA==,type:str]
user: admin
strings:
    - ""
    - "true"
    - "no"
    - "0440"
    - "1.50"
    - 'a: b #c'
    - ' x '
    - "é\U0001F600"
    - "tab\there\e"
    - "null"
pem: |
    line 1
    line 2
values:
    # A comment in a list.
    - 5432
    - 1.5
    - true
    - null
    - 2026-01-02T00:00:00Z
    - -.inf
    - !!binary /wA=
    - name: nested
      empty: {}
public_unencrypted:
    # A public comment.
    - - text
      - "true"
      - "1.50"
      - ""
      - |-
        a
        b
      - 7
      - 1.5
      - 1e-07
      - 1e+21
      - false
      - null
      - .inf
      - 2026-01-02T00:00:00Z
sops:
    age:
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBuN25iRGNMdHFoYjFDSDMr
            bndOTWhGdUszc0lIeXd3MUMyT0hlRDR4RUhvCkRScUJHQndkMVk2bXVuMUxsdWFO
            aG1vTjZOSm1tR0dyM1JHZ2FCYUpuT1kKLS0tIEc2S3U1VWF3NVJaZGFKZXVnd0ND
            SmEySkZSLzRhVk91bU5XUnBsM2p3dkkKjJKr60tuUwAsGJ0pww5JXU4VjWZs0BAT
            79lm0Tz0ZTeC0X8fM3SUUyK+PTj6xhrobOJ+7x0ByVAK9Wc/eiM1qw==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1rk0e03mt3xyjqgcrtrh62rak34vfrgt4j6s76us3fpk97f2atqyqgg7k56
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBrWk5wZEJ1cVFFQzNKMHh2
            S1RFYkYvQW9NM2VVeVhvd2YrK0o0V3hTeVRrCnp1YjFMVU94TWxjNDFUK1NJVlZi
            cTV4TVlXRndPaisvSWVWSnlKTDJGbXcKLS0tIHJTVC8vb2tGVkpUeEdVZSsxVnBP
            bkpUU3RIYUMxa2lDNnBweXFIR3RuWlEKwcqt6BF+lBfP0jRc8x8unjWyGxnjrL6w
            +wMZXlh5ZNTw++KaqAe/ythkSyUam17GQXU+bXkP3VLWCldLlnlPLw==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1l62u5ftfwcn44dy5zu7x9j3pcrwkj6erzl6wethp82y6q8d629aqu2va7u
    encrypted_regex: ^password$
    lastmodified: "2026-12-27T09:19:52Z"
    mac: ENC[AES256_GCM,data:oWFGexDk3DUYzDybFh8eU4id5fgDpifi/NmqwGSweLBW9uF0KRQ0MyNC/gOZXP5VRoOHW+pja4ptcAR0c8bLxh+tcwsA5XfcL9NlEQ3kTwv35ipjUjoNv9UW9QGL1FFfVuG2oX1+BA296IwRG0tnehJTE8M7i/kNdukajiKbrBA=,iv:dag8H3OWU737ph1VfEkvggD7mUj8jldbSMopx7F24mM=,tag:382d8OPCloUx4YJxCjJcDQ==,type:str]
    version: 3.13.1
