#include "tools/catena/common/server_socket.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

enum { DEFAULT_NAMES = 16, BACKLOG = 128, ANSWER_S = 5, REPORT_BYTES = 32768, SYSTEM_UIDS = 1000 };

/* ---- sockets ---- */

static int close_keeping_errno(int fd)
{
    int why = errno;
    (void)close(fd);
    errno = why;
    return -1;
}

static int listen_at(const struct sockaddr_un *address)
{
    int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return -1;
    if (address->sun_path[0] != '\0')
        (void)unlink(address->sun_path);
    if (bind(fd, (const struct sockaddr *)address, sizeof *address) != 0 ||
        listen(fd, BACKLOG) != 0)
        return close_keeping_errno(fd);
    return fd;
}

static int connect_to(const struct sockaddr_un *address)
{
    const struct timeval timeout = {.tv_sec = ANSWER_S};
    int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -1;
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    if (connect(fd, (const struct sockaddr *)address, sizeof *address) != 0)
        return close_keeping_errno(fd);
    return fd;
}

/* Goes through a descriptor, because the directory's path may be too long for a socket address. */
static int open_in(const char *directory, int (*open_socket)(const struct sockaddr_un *))
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int directory_fd = open(directory, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (directory_fd < 0)
        return -1;
    text_format(address.sun_path, sizeof address.sun_path, "/proc/self/fd/%d/" SERVER_SOCKET_NAME,
                directory_fd);
    int fd = open_socket(&address);
    (void)close_keeping_errno(directory_fd);
    return fd;
}

static int open_default(unsigned number, int (*open_socket)(const struct sockaddr_un *))
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    text_format(address.sun_path + 1, sizeof address.sun_path - 1, "catena-server/%u", number);
    return open_socket(&address);
}

int server_socket_listen_in(const char *directory)
{
    return open_in(directory, listen_at);
}

int server_socket_listen_default(void)
{
    int fd = -1;
    for (unsigned i = 0; i < DEFAULT_NAMES && fd < 0; i++)
        fd = open_default(i, listen_at);
    return fd;
}

/* ---- asking ---- */

/* Anybody can bind an abstract name, and must not attract other users' data that way. Pid 0 is a
 * server outside this container, whose paths mean nothing here. */
static bool is_trusted(int fd)
{
    struct ucred peer;
    socklen_t size = sizeof peer;
    return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && peer.pid != 0 &&
           (peer.uid == geteuid() || peer.uid < SYSTEM_UIDS || peer.pid == 1);
}

static enum server_search receive(int fd, struct text *report)
{
    char bytes[REPORT_BYTES];
    ssize_t length = recv(fd, bytes, sizeof bytes, 0);
    (void)close(fd);
    if (length <= 0) {
        text_append(report, "the catena server on this host does not answer");
        return SERVER_UNUSABLE;
    }
    text_append_bytes(report, slice_of(bytes, (size_t)length));
    return SERVER_FOUND;
}

static enum server_search ask_default(struct text *report)
{
    int first = -1;
    unsigned count = 0;
    for (unsigned i = 0; i < DEFAULT_NAMES; i++) {
        int fd = open_default(i, connect_to);
        if (fd >= 0 && is_trusted(fd) && count++ == 0)
            first = fd;
        else if (fd >= 0)
            (void)close(fd);
    }
    if (count <= 1)
        return count == 0 ? SERVER_ABSENT : receive(first, report);
    (void)close(first);
    text_append(report, "%u servers run on this host: set CATENA_SERVER to a data directory of one",
                count);
    return SERVER_UNUSABLE;
}

enum server_search server_socket_ask(struct text *report)
{
    const char *directory = getenv("CATENA_SERVER");
    text_clear(report);
    if (directory == NULL || directory[0] == '\0')
        return ask_default(report);
    if (strcmp(directory, "off") == 0)
        return SERVER_ABSENT;
    int fd = open_in(directory, connect_to);
    if (fd >= 0)
        return receive(fd, report);
    text_append(
        report, "no catena server answers in %s (CATENA_SERVER): %s%s", directory, strerror(errno),
        errno == EACCES ? "; run this as the server's user, or use --masters and --certificate"
                        : "");
    return SERVER_UNUSABLE;
}

/* ---- reports: NAME=VALUE fields, each ended by a zero byte ---- */

void server_report_add(struct text *report, const char *name, const char *value)
{
    text_append(report, "%s=", name);
    text_append_bytes(report, slice_of(value, strlen(value) + 1));
}

const char *server_report_get(const struct text *report, const char *name)
{
    size_t length = strlen(name);
    for (size_t at = 0; at < report->length; at += strlen(report->data + at) + 1)
        if (strncmp(report->data + at, name, length) == 0 && report->data[at + length] == '=')
            return report->data + at + length + 1;
    return NULL;
}
