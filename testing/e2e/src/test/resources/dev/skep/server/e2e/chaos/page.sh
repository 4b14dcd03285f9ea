#!/bin/sh
# A CGI program that prints the version of its task and of its project files. It starts no process and writes once, so a
# fault cannot cause a partial response.
read -r file </project/version.txt
read -r directory </project/content/version.txt
printf 'Content-Type: text/plain\r\n\r\ntask %s, file %s, directory %s\n' "$VERSION" "$file" "$directory"
