/* Preloaded, it does what macOS may do: it shuts a socket down that is closed while a message carries it. */
#define _GNU_SOURCE /* syscall */
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

static thread_local int carried = -1;

ssize_t sendmsg(int socket, const struct msghdr *message, int flags) {
    struct cmsghdr *rights = CMSG_FIRSTHDR(message);
    if (rights) {
        memcpy(&carried, CMSG_DATA(rights), sizeof carried);
    }
    return syscall(SYS_sendmsg, socket, message, flags);
}

int close(int descriptor) {
    if (descriptor == carried) {
        /* The relay reads the line of a request as soon as it has the socket. */
        int unread = 0;
        ioctl(descriptor, FIONREAD, &unread);
        if (unread) {
            shutdown(descriptor, SHUT_RDWR);
        }
        carried = -1;
    }
    return (int)syscall(SYS_close, descriptor);
}
