<?php
// Read the same environment variables as the official WordPress image.
define('DB_HOST', getenv('WORDPRESS_DB_HOST'));
define('DB_USER', getenv('WORDPRESS_DB_USER'));
define('DB_PASSWORD', trim(file_get_contents(getenv('WORDPRESS_DB_PASSWORD_FILE'))));
define('DB_NAME', getenv('WORDPRESS_DB_NAME'));
eval(getenv('WORDPRESS_CONFIG_EXTRA') ?: '');
