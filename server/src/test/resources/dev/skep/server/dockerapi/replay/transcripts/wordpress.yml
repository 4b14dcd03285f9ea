version: '3'
services:
  db:
    image: mysql:5.7
    volumes: ["db_data:/var/lib/mysql"]
    environment: {MYSQL_ROOT_PASSWORD: root, MYSQL_DATABASE: blog, MYSQL_USER: blog, MYSQL_PASSWORD: blog}
  wordpress:
    image: wordpress:latest
    ports: ["8001:80"]
    environment: {WORDPRESS_DB_HOST: "db:3306", WORDPRESS_DB_USER: blog, WORDPRESS_DB_PASSWORD: blog}
volumes:
  db_data:
