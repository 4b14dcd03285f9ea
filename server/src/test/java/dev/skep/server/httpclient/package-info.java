/** Tests the selection and the use of HTTP proxies. */
@NullMarked
package dev.skep.server.httpclient;

import org.jspecify.annotations.NullMarked;
