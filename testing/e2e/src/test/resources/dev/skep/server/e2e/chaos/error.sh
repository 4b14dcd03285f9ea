#!/bin/sh
# The CGI program that replaces page.sh in a bad release. The health check does not run it.
printf 'Status: 500 Internal Server Error\r\n\r\nbad release\n'
