// slow-disks FILE PROGRAM [ARGUMENT...]: becomes PROGRAM, and delays each of its syncs by one millisecond for each byte of FILE.
// slow-disks --cloud FOLDER PROGRAM [ARGUMENT...]: gives each server's data in FOLDER a disk of a cloud. Children inherit that.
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
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { SYNC_US = 2000, READ_US = 1000, IOPS = 3000, DATA_PER_MEMORY = 10 };
enum { PAGE = 4096, READ_AHEAD_PAGES = 32, RECENT_PAGES = 1024, MOST_DISKS = 1024 };

struct disk {
    char name[256];
    long free_at_us;
    unsigned long recent[RECENT_PAGES];
};

struct delayed {
    unsigned long long id;
    long us;
};

static int listener;
static const char *delay_file;
static const char *cloud_folder;
static struct disk disks[MOST_DISKS];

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

static long now_us(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

// The data is in FOLDER/RUN/SYSTEM. A cluster has a folder in that for each server, with a name such as n1.
static struct disk *disk_of(const char *path)
{
    const char *run_end = strchrnul(path + strlen(cloud_folder) + 1, '/');
    const char *end = *run_end ? strchrnul(run_end + 1, '/') : run_end;
    if (*end && strchrnul(end + 1, '/') == end + 3)
        end += 3;
    for (struct disk *disk = disks; disk < disks + MOST_DISKS; disk++) {
        if (!disk->name[0])
            snprintf(disk->name, sizeof disk->name, "%.*s", (int)(end - path), path);
        if (strlen(disk->name) == (size_t)(end - path) && !memcmp(disk->name, path, end - path))
            return disk;
    }
    errx(1, "more than %d data folders", MOST_DISKS);
}

static unsigned long page_key(const char *path, unsigned long page)
{
    unsigned long hash = 0;
    while (*path)
        hash = hash * 31 + *path++;
    hash = (hash * 1000003 + page) * 0x9E3779B97F4A7C15ul;
    return hash ^ hash >> 29;
}

static int is_recent(struct disk *disk, unsigned long key)
{
    return disk->recent[key % RECENT_PAGES] == key;
}

// The page cache has a tenth of all pages, and the latest ones. A read that follows a recent page makes the kernel read ahead.
static int misses_cache(struct disk *disk, const char *path, unsigned long offset, unsigned long bytes)
{
    unsigned long first = offset / PAGE, last = (offset + bytes - (bytes > 0)) / PAGE, key = page_key(path, last);
    if (is_recent(disk, key))
        return 0;
    int misses = key / RECENT_PAGES % DATA_PER_MEMORY != 0;
    if (misses && is_recent(disk, page_key(path, first - 1)))
        last += READ_AHEAD_PAGES;
    for (unsigned long page = first; page <= last; page++) {
        key = page_key(path, page);
        disk->recent[key % RECENT_PAGES] = key;
    }
    return misses;
}

// Logs are read soon after they were written. So only the tables of RocksDB and PostgreSQL can miss the cache.
static long cloud_delay_us(const struct seccomp_notif *call)
{
    char link[64], path[512] = "";
    snprintf(link, sizeof link, "/proc/%u/fd/%d", call->pid, (int)call->data.args[0]);
    size_t length = strlen(cloud_folder);
    if (readlink(link, path, sizeof path - 1) < 0 || strncmp(path, cloud_folder, length) || path[length] != '/')
        return 0;
    struct disk *disk = disk_of(path);
    int is_read = call->data.nr == SYS_pread64;
    int is_table = strstr(path, ".sst") || strstr(path, "/base/");
    if (is_read ? !is_table || !misses_cache(disk, path, call->data.args[3], call->data.args[2]) : !is_sync(call))
        return 0;
    long now = now_us(), begins = disk->free_at_us > now ? disk->free_at_us : now;
    disk->free_at_us = begins + 1000000 / IOPS;
    return begins - now + (is_read ? READ_US : SYNC_US);
}

static long delay_us(const struct seccomp_notif *call)
{
    struct stat file;
    if (cloud_folder)
        return cloud_delay_us(call);
    return !stat(delay_file, &file) && file.st_size && is_sync(call) ? 1000 * file.st_size : 0;
}

static void resume(unsigned long long id)
{
    struct seccomp_notif_resp answer = { .id = id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE };
    ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &answer);
}

static void *resume_later(void *argument)
{
    struct delayed *call = argument;
    usleep(call->us);
    resume(call->id);
    free(call);
    return NULL;
}

static void serve(void)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    for (;;) {
        struct seccomp_notif call = { 0 };
        if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &call)) {
            if (errno != EINTR && errno != ENOENT)
                err(1, "cannot receive a call");
            continue;
        }
        long us = delay_us(&call);
        if (!us) {
            resume(call.id);
            continue;
        }
        pthread_t thread;
        struct delayed *delayed = malloc(sizeof *delayed);
        *delayed = (struct delayed){ call.id, us };
        if (pthread_create(&thread, NULL, resume_later, delayed) || pthread_detach(thread))
            errx(1, "cannot start a thread");
    }
}

int main(int count, char **arguments)
{
    int is_cloud = count > 1 && !strcmp(arguments[1], "--cloud");
    if (count < 3 + is_cloud)
        errx(2, "write: slow-disks FILE|--cloud FOLDER PROGRAM [ARGUMENT...]");
    arguments += is_cloud;
    *(is_cloud ? &cloud_folder : &delay_file) = arguments[1];
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, is_cloud ? SYS_pread64 : SYS_fsync, 4, 0),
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
    if (server == 0) {
        signal(SIGINT, SIG_IGN);        // the program still needs its disk while it cleans up
        serve();
    }
    if (server > 0)
        execvp(arguments[2], arguments + 2);
    err(1, "cannot start %s", arguments[2]);
}
