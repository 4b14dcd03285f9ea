# WordPress and its database.
#
#   skep apply -f examples/wordpress/stack.yml
#
# The blog is published on port 8080 of every node.
version: "3.13"

services:
  blog:
    image: ${WORDPRESS_IMAGE:-wordpress:6-apache}
    environment:
      WORDPRESS_DB_HOST: db
      WORDPRESS_DB_USER: wordpress
      WORDPRESS_DB_NAME: wordpress
      WORDPRESS_DB_PASSWORD_FILE: /run/secrets/db_password
      # Build links from the request's Host header, so that the blog works through any node.
      WORDPRESS_CONFIG_EXTRA: |
        define('WP_HOME', 'http://' . $$_SERVER['HTTP_HOST']);
        define('WP_SITEURL', WP_HOME);
    secrets: [db_password]
    networks: [inside]
    ports: ["8080:80"]
    volumes:                  # both replicas use the same files
      - html:/var/www/html
      - uploads:/var/www/html/wp-content/uploads
    depends_on:
      db: {condition: service_healthy}
    healthcheck:
      test: [CMD-SHELL, "curl -fs http://127.0.0.1/wp-login.php || wget -q -O /dev/null http://127.0.0.1/wp-login.php"]
      interval: 2s
      timeout: 10s
      retries: 15             # tolerate database downtime during an update
    deploy:
      replicas: 2

  db:
    image: ${MARIADB_IMAGE:-mariadb:11}
    environment:
      MARIADB_DATABASE: wordpress
      MARIADB_USER: wordpress
      MARIADB_PASSWORD_FILE: /run/secrets/db_password
      MARIADB_RANDOM_ROOT_PASSWORD: "yes"
    secrets: [db_password]
    networks: [inside]
    volumes: ["posts:/var/lib/mysql"]
    healthcheck:
      test: [CMD, healthcheck.sh, --connect, --innodb_initialized]
      interval: 2s
      retries: 30
    stop_grace_period: 1m

networks:
  inside: {}

volumes:
  posts: {}
  html: {}
  uploads: {}

secrets:
  db_password:
    file: ./db_password.txt
