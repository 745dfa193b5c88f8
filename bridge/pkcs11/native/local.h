/* Connects to a daemon or relay on this machine, if it belongs to this user or to root. */
#pragma once

/* Returns whether only this user or root can have created or changed a file. */
bool belongs_to_us(const char *path);

/* Connects to the socket NAME.sock. If that is missing or its path too long, connects to the port in NAME.port.
 *
 * Returns a socket, or -1 with errno: ENOENT or ECONNREFUSED if nobody serves there, EACCES for another user's. */
int connect_locally(const char *path);
