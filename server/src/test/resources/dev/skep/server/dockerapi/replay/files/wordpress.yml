version: "3.9"
services:
  db:
    image: busybox:latest
    command: sleep 100000
    environment:
      MYSQL_DATABASE: wordpress
      MYSQL_PASSWORD: wordpress
      MYSQL_ROOT_PASSWORD: somewordpress
      MYSQL_USER: wordpress
    volumes: ["db_data:/var/lib/mysql"]
  wordpress:
    image: busybox:latest
    command: sleep 100000
    environment:
      WORDPRESS_DB_HOST: db:3306
      WORDPRESS_DB_PASSWORD: wordpress
      WORDPRESS_DB_USER: wordpress
    ports: ["8001:80"]
volumes:
  db_data: {}
