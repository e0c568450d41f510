// slow-syncs FILE PROGRAM [ARGUMENT...]: becomes PROGRAM, and delays each of its syncs by one millisecond for each byte of FILE.
// A sync is fsync, fdatasync, or pwrite to a file with O_DSYNC. The kernel holds the call (seccomp_unotify(2), Linux 5.19),
// so it also works for programs without libc.
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static int listener;
static const char *delay_file;

static int is_sync(const struct seccomp_notif *call)
{
    if (call->data.nr != SYS_pwrite64)
        return 1;
    char path[64];
    snprintf(path, sizeof path, "/proc/%u/fdinfo/%d", call->pid, (int)call->data.args[0]);
    FILE *info = fopen(path, "r");
    if (!info)
        return 0;
    unsigned flags;
    int found = fscanf(info, "pos: %*s flags: %o", &flags);
    fclose(info);
    return found == 1 && (flags & O_DSYNC);
}

static void resume(struct seccomp_notif *call)
{
    struct seccomp_notif_resp answer = { .id = call->id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE };
    ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &answer);
    free(call);
}

static long delay_ms(void)
{
    struct stat file;
    return stat(delay_file, &file) ? 0 : file.st_size;
}

static void *resume_later(void *call)
{
    usleep(1000 * delay_ms());
    resume(call);
    return NULL;
}

static void serve(void)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    for (;;) {
        pthread_t thread;
        struct seccomp_notif *call = calloc(1, sizeof *call);
        while (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, call)) {
            if (errno != EINTR && errno != ENOENT)
                err(1, "cannot receive a call");
        }
        if (!delay_ms() || !is_sync(call))
            resume(call);
        else if (pthread_create(&thread, NULL, resume_later, call) || pthread_detach(thread))
            errx(1, "cannot start a thread");
    }
}

int main(int count, char **arguments)
{
    if (count < 3)
        errx(2, "write: slow-syncs FILE PROGRAM [ARGUMENT...]");
    delay_file = arguments[1];
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 3, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 2, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_pwrite64, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
    };
    struct sock_fprog filter = { sizeof rules / sizeof *rules, rules };
    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    // As with a real disk, a signal does not interrupt the wait.
    int flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV;
    listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &filter);
    if (listener < 0)
        err(1, "needs seccomp of Linux 5.19 or later");
    pid_t server = fork();
    if (server == 0)
        serve();
    if (server > 0)
        execvp(arguments[2], arguments + 2);
    err(1, "cannot start %s", arguments[2]);
}
