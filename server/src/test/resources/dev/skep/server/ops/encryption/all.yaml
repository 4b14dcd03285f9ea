#ENC[AES256_GCM,data:knDJgggN4Q8RhO8=,iv:7bu3GtwHXfISE6TNSIkYntZysI+Az4PQa3Q2hyatlcc=,tag:07SgMCMfNwp4jxJ9x8utYA==,type:comment]
password: ENC[AES256_GCM,data:9g37nrqmsA==,iv:9/ZgY6hzm4blvyVqyUq10D3Co1PjpZHs9NRTdIZe7Jo=,tag:MoNxInfZLVTDUGIQ7oxWKw==,type:str]
user: ENC[AES256_GCM,data:yW+/1eY=,iv:lRF3KsVdeKULDEv+vUM8fX0WPlSubJewnfMJHW/N2fk=,tag:/Yn2zochLwgGhDkvQWhZ7A==,type:str]
strings:
    - ""
    - ENC[AES256_GCM,data:l2X6aQ==,iv:67v+QHHpZSGACbUXpdUaenDBeD4LOD8pMjBpBreb0F8=,tag:Klm1ez8z9wmWb/ELYZec0A==,type:str]
    - ENC[AES256_GCM,data:+h0=,iv:zbEPD+pAVBPLwhShxGk3NXLdViDbNZvIhgNN8POAka8=,tag:aKghBZpqivwqsJLZC5+PSA==,type:str]
    - ENC[AES256_GCM,data:8LVgVQ==,iv:MpJuoAEHJlb/lOOmloWQuntYhflW/NyK7fgKS6Nqp78=,tag:b7IPsQLkIff1zqMuRJe32w==,type:str]
    - ENC[AES256_GCM,data:9mf+IA==,iv:xyOp1XsCxd3+FQNUU/9huAuXOB4TagHwP+ft7otn9Xg=,tag:rcJYyU2QY4NHbPJOmdz8Xg==,type:str]
    - ENC[AES256_GCM,data:DxffhZXOmg==,iv:4EYupGkxWDc1xTWa/5IjYceGFs6X1Bj8f2yxxrQWoMQ=,tag:UYX4kVg0hgrISszVOXXi4Q==,type:str]
    - ENC[AES256_GCM,data:9DMH,iv:YADHX3RGPhXuPEXTFXJzOdveMF/luC/slAFstNllmxc=,tag:EeKuMENCRD3gj9YlG5Unaw==,type:str]
    - ENC[AES256_GCM,data:D308RUtW,iv:uqfhsOpz3bv82vF15PAVbUBMZejOfmaP38Q17McOMk0=,tag:ZA0QlWMheZcniYu6SriVTA==,type:str]
    - ENC[AES256_GCM,data:JccuLJRzwZ7k,iv:FnNpeY9IPExyqNwIFN2ah99YaW2MvWc/0wsOUYae/T8=,tag:kpi8Wkmdp+p2ALZ76XYZvQ==,type:str]
    - ENC[AES256_GCM,data:r3uyvg==,iv:kR30oBlJrLDyE5DmXmKaZwgiuM3nru7GOpvBIgpw2ks=,tag:8ODvsACUe5baSEzum4rJvQ==,type:str]
pem: ENC[AES256_GCM,data:IHNAgy/KXAwTuyGztoI=,iv:PEXyeBzPyu3urSjMUiB2wFVxETpPd9QeF1cFT0J/AKA=,tag:y6Z8olxrbBImnKjmDWuUJw==,type:str]
values:
    - ENC[AES256_GCM,data:c9S23BtZFjYgU7M8JazUDb0pYHtH,iv:SEB33CLdFp/LVIagCfPNgxLQ2USd/dlnLOv/uddOQYs=,tag:hfnEsPGcr/kHgDIbmlZCNg==,type:comment]
    - ENC[AES256_GCM,data:L8AXew==,iv:C48evsrybmcN9p+Kj1zi73yA2Thfs2Y/6bp341mDYBY=,tag:lfYtRqwM+Q/KaS05VVyXQg==,type:int]
    - ENC[AES256_GCM,data:9R+F,iv:ZMu+KWbrHH080rfLovdYYhoLMTBvtTBQUv03BP6F3gg=,tag:uG6u+WdFHXM/qEgX9oO0JA==,type:float]
    - ENC[AES256_GCM,data:aKrvKg==,iv:6R52TzCBW7RFouOOm0n3X5z4gTvRoYda90kbmtD/qjA=,tag:14BR5bjxYEE7k7O18t+3IA==,type:bool]
    - null
    - ENC[AES256_GCM,data:OMa7jKGkO+lDXVdU/7KyxG7mWik=,iv:Mj2lLrgcIKSmHVq6Ay1rU8mPVQdhkbUQvVVtIuxZCXk=,tag:RZmL3ERbIyoBuI8E85rGCw==,type:time]
    - ENC[AES256_GCM,data:zEWIQg==,iv:CD1GzxMujYE3rTad4N2/jET5i9fwrm10h7MacDbQ+EM=,tag:e1bL2v4aggtvNOOnDvjGeg==,type:float]
    - ENC[AES256_GCM,data:0tg=,iv:vAecvTPyR8LC2OtvFyqvVxG/XQqEkiavoOQYuQ4qYjI=,tag:TojDpuLWh3ohBcc7lxQaOw==,type:str]
    - name: ENC[AES256_GCM,data:kMx6IJ+l,iv:o4htWHC/fJoqjVDZ3h2d5mQFCAWXnablu7Xyp+sZMF0=,tag:/i7DkmwosXjHIBvDcb1f3A==,type:str]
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
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSA3bk13dlRYb3dRaXdCM2RU
            Y3Qrck1xNFZDRXM5bnQzVkZpR25LRWtNalZRCjZxR2ZJT2l4cjZsd1pBV3VzQ0RM
            ZVBIbDlCRWk2Y1N6ekNZNGNEZVltdkEKLS0tIDNYblRTVHltUWRYYUdKRFNWWWhE
            MS85UEpuczRuMjZKZ01FZlBoWVdZRFUKtVFPv+58SzuGYlgHXni3+FRzeOxkeG+G
            AQDxvjRQ6Pd/7n+FgiS0VQezve0ELvvK5KoyRSnSEEK5yvTUgm6ELg==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1rk0e03mt3xyjqgcrtrh62rak34vfrgt4j6s76us3fpk97f2atqyqgg7k56
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBnQ1d5REhGbWNNTU1JbUpj
            NXBUUjBhbnRpaFVIV0FYUFVaUEd6eHJvTFJrCk90TG1TeXdRTlhBZ1ZRVmxCbEFD
            UWhZREZ0enNxeUQ4cTdPd0RKcmUvYmsKLS0tIEQyRkZSa3ZqQllDTWlIaHBCL2E3
            LzluMkhmc3B2RWNsTGhmZ1NyMlhtUjQKPr9M9s9dj2pmMUdPaZhsxzorKdUU74hP
            IwJlM9Oz1uLILKxZPeKu90pp0yTDmzOj/OZ2FvzEiQjiud2kC5NPxw==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1l62u5ftfwcn44dy5zu7x9j3pcrwkj6erzl6wethp82y6q8d629aqu2va7u
    lastmodified: "2026-12-27T09:19:51Z"
    mac: ENC[AES256_GCM,data:Of0QXO2vZZB3uVYb2C86jcRKPQ6ZIzbo1sypY5ujTKByLykTqf2kHgcNLOYNltst7pCwH4CySwISo2F00VfkSaHCoEj0/8oV4kkGofhBKHoEGOIpsAMnFd3JDnCsUzoMSNZsI475vojNMAK+ur2EuMB09EHmEDDjr5W0Tkd5RiY=,iv:imYvSqHzkhVRJSEIWxzVsAEmk+YqghlT6CFlJDOKGaE=,tag:Jj8dGGa+XqsY2fWIkTQVqQ==,type:str]
    unencrypted_suffix: _unencrypted
    version: 3.13.1
