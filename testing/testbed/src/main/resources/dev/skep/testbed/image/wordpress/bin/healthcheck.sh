#!/bin/sh
# Replaces the health check script of the same name in the official MariaDB image.
exec mariadb --host=127.0.0.1 --user="$MARIADB_USER" --password="$(cat "$MARIADB_PASSWORD_FILE")" --execute='SELECT 1'
