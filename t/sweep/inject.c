/* SPDX-License-Identifier: MPL-2.0 */
/* A preloaded library that counts and fails the requests of libdfs to the brokers. It
 * wraps ZeroMQ, so it needs no switch in the product, and works with old releases too.
 *
 * All processes share the plan in the file $DFS_SWEEP_PLAN, which faults.py writes. A
 * request that must not arrive is replaced by a harmless one, and the error replaces
 * the reply. Each operation of a Change message counts as one request.
 *
 * With $DFS_STATUS_PATTERN, the library also replaces the numbers in status replies. */
#include <assert.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <zmq.h>

#include "msgs/control.pb-c.h"

#define EXPORTED __attribute__ ((visibility ("default")))

enum { PENDING_MAX = 1024, CHANGES_MAX = 256 };

/* The layout of the class Plan in faults.py. */
typedef struct plan {
    _Atomic uint32_t count;       /* requests so far */
    _Atomic uint32_t first, last; /* the requests that fail, counted from 1 */
    int32_t code;                 /* their error */
    uint32_t executed;            /* the broker executes them nevertheless */
    char kind[32];                /* the type of the first failed request */
    /* These two omit the requests that libdfs repeats on a busy machine. */
    _Atomic uint32_t originals, listings;
    /* These count the paths that the requests have taken. */
    _Atomic uint32_t placed, carried, tentative, lock_queries;
} plan_t;

/* A request whose reply has to be replaced. */
typedef struct pending {
    const void *socket;
    bool change; /* ID is the number of an operation, and not of an envelope */
    uint64_t id;
    int code;
} pending_t;

typedef int transfer_f (zmq_msg_t *, void *, int);

static transfer_f *real_send, *real_recv;
static plan_t *plan;
static const char *status_pattern;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pending_t pending[PENDING_MAX];
static size_t n_pending;
static pending_t newest[PENDING_MAX]; /* the highest ID of each socket and kind */
static size_t n_newest;
static char error_text[] = "injected failure";

__attribute__ ((constructor)) static void open_plan (void)
{
    const char *path = getenv ("DFS_SWEEP_PLAN");

    status_pattern = getenv ("DFS_STATUS_PATTERN");
    *(void **)&real_send = dlsym (RTLD_NEXT, "zmq_msg_send");
    *(void **)&real_recv = dlsym (RTLD_NEXT, "zmq_msg_recv");
    if (!path || strstr (program_invocation_short_name, "dfs-broker") ||
        strstr (program_invocation_short_name, "dfs-worker"))
        return;
    const int fd = open (path, O_RDWR | O_CLOEXEC);
    assert (fd >= 0);
    plan = mmap (NULL, sizeof *plan, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    assert (plan != MAP_FAILED);
    close (fd);
}

/* Returns the envelope in MESSAGE, or NULL if SOCKET does not lead to a broker. */
static Dfs__Envelope *unpack (zmq_msg_t *message, void *socket)
{
    int type = 0;

    if (!plan || zmq_getsockopt (socket, ZMQ_TYPE, &type, &(size_t){sizeof type}) < 0 ||
        type != ZMQ_DEALER)
        return NULL;
    return dfs__envelope__unpack (NULL, zmq_msg_size (message), zmq_msg_data (message));
}

static void repack (zmq_msg_t *message, const Dfs__Envelope *env)
{
    zmq_msg_close (message);
    zmq_msg_init_size (message, dfs__envelope__get_packed_size (env));
    dfs__envelope__pack (env, zmq_msg_data (message));
}

/* Returns true for the traffic that does not belong to a task. */
static bool is_background (const Dfs__Envelope *env)
{
    switch (env->body_case) {
    case DFS__ENVELOPE__BODY_HELLO:
    case DFS__ENVELOPE__BODY_PING:
    case DFS__ENVELOPE__BODY_WATCH:
    case DFS__ENVELOPE__BODY_CANCEL:
    case DFS__ENVELOPE__BODY_CLUSTER_STATUS:
    case DFS__ENVELOPE__BODY_MOUNT_STATE:
    case DFS__ENVELOPE__BODY_NODE_REPORT:
        return true;
    default:
        return !env->has_seq;
    }
}

/* Returns true unless REQUEST has been sent before. */
static bool is_original (pending_t request)
{
    size_t i = 0;

    pthread_mutex_lock (&lock);
    while (i < n_newest &&
           (newest[i].socket != request.socket || newest[i].change != request.change))
        i++;
    assert (i < PENDING_MAX);
    const bool original = i == n_newest || request.id > newest[i].id;
    if (original)
        newest[i] = request;
    n_newest += i == n_newest;
    pthread_mutex_unlock (&lock);
    return original;
}

static void fail_reply (pending_t request)
{
    request.code = plan->code;
    pthread_mutex_lock (&lock);
    assert (n_pending < PENDING_MAX);
    pending[n_pending++] = request;
    pthread_mutex_unlock (&lock);
}

/* Counts one request, which is the field FIELD of MESSAGE. Returns true if the request
 * must not reach the broker. */
static bool count_request (pending_t request, const ProtobufCMessage *message,
                           unsigned field)
{
    const uint32_t number = ++plan->count;

    if (is_original (request)) {
        plan->originals++;
        plan->listings += !request.change && field == DFS__ENVELOPE__BODY_LIST;
    }
    if (number > plan->last || number < plan->first)
        return false;
    if (number == plan->first)
        snprintf (
            plan->kind, sizeof plan->kind, "%s",
            protobuf_c_message_descriptor_get_field (message->descriptor, field)->name);
    fail_reply (request);
    return !plan->executed;
}

/* Returns the error for a reply, or 0. */
static int take_error (const void *socket, bool change, uint64_t id)
{
    int code = 0;

    pthread_mutex_lock (&lock);
    for (size_t i = 0; i < n_pending && !code; i++)
        if (pending[i].socket == socket && pending[i].change == change &&
            pending[i].id == id) {
            code = pending[i].code;
            pending[i] = pending[--n_pending];
        }
    pthread_mutex_unlock (&lock);
    return code;
}

static void count_extents (Dfs__Extent *const *extents, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (extents[i]->carried)
            plan->carried++;
        else if (extents[i]->kind == DFS__EXTENT_KIND__EXTENT_CHUNK)
            plan->placed++;
}

static void count_chunks (const Dfs__Op *op)
{
    if (op->op_case == DFS__OP__OP_COMMIT)
        count_extents (op->commit->extents, op->commit->n_extents);
    for (size_t i = 0; op->op_case == DFS__OP__OP_WRITE && i < op->write->n_ranges; i++)
        count_extents (op->write->ranges[i]->extents, op->write->ranges[i]->n_extents);
}

static void filter_changes (zmq_msg_t *message, const void *socket, Dfs__Envelope *env)
{
    static uint8_t missing[] = "/missing directory of the failure sweep";
    Dfs__Request **requests = env->change->requests;
    const size_t n = env->change->n_requests;
    Dfs__OpRmdir rmdir = DFS__OP_RMDIR__INIT;
    Dfs__Op harmless = DFS__OP__INIT, *original[CHANGES_MAX];

    assert (n <= CHANGES_MAX);
    rmdir.path = (ProtobufCBinaryData){sizeof missing - 1, missing};
    harmless.op_case = DFS__OP__OP_RMDIR;
    harmless.rmdir = &rmdir;
    for (size_t i = 0; i < n; i++) {
        const Dfs__Op *op = original[i] = requests[i]->op;
        count_chunks (op);
        if (count_request ((pending_t){socket, true, requests[i]->request, 0},
                           &op->base, op->op_case))
            requests[i]->op = &harmless;
    }
    repack (message, env);
    for (size_t i = 0; i < n; i++)
        requests[i]->op = original[i];
}

static void filter_request (zmq_msg_t *message, const void *socket, Dfs__Envelope env)
{
    Dfs__Ping ping = DFS__PING__INIT;

    plan->lock_queries += env.body_case == DFS__ENVELOPE__BODY_STAT && env.stat->lock;
    if (!count_request ((pending_t){socket, false, env.seq, 0}, &env.base,
                        env.body_case))
        return;
    env.body_case = DFS__ENVELOPE__BODY_PING;
    env.ping = &ping;
    repack (message, &env);
}

/* A timer sends Settle, so it has no number. It fails during an outage. */
static void filter_settle (const void *socket, const Dfs__Envelope *env)
{
    if (plan->last == UINT32_MAX && plan->count >= plan->first)
        fail_reply ((pending_t){socket, false, env->seq, 0});
}

static void filter_results (zmq_msg_t *message, const void *socket, Dfs__Envelope *env)
{
    for (size_t i = 0; i < env->changed->n_results; i++) {
        Dfs__ChangeResult *row = env->changed->results[i];
        const int code = take_error (socket, true, row->request);
        plan->tentative += row->tentative != 0;
        if (!code)
            continue;
        dfs__op_result__free_unpacked (row->result, NULL);
        row->result = malloc (sizeof *row->result);
        assert (row->result);
        dfs__op_result__init (row->result);
        row->result->has_code = true;
        row->result->code = code;
        row->result->text = strdup (error_text);
    }
    repack (message, env);
}

static void filter_reply (zmq_msg_t *message, const void *socket, Dfs__Envelope env)
{
    Dfs__Status status = DFS__STATUS__INIT;

    if (!(status.code = take_error (socket, false, env.seq)))
        return;
    status.text = error_text;
    env.status = &status;
    env.body_case = DFS__ENVELOPE__BODY__NOT_SET;
    repack (message, &env);
}

/* Derives each number in MESSAGE from BASE and its field number. The Nth flag is true
 * if N has a bit of PATTERN. The pattern 0 omits the optional numbers instead. */
static void number_fields (ProtobufCMessage *message, uint32_t base, unsigned pattern)
{
    unsigned flags = 0;

    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        void *value = (char *)message + field->offset;
        void *has = (char *)message + field->quantifier_offset;

        if (field->label == PROTOBUF_C_LABEL_REPEATED || !strcmp (field->name, "id") ||
            !strcmp (field->name, "state"))
            continue;
        if (field->type == PROTOBUF_C_TYPE_UINT64)
            *(uint64_t *)value = (base + field->id) * 1000000001ULL;
        else if (field->type == PROTOBUF_C_TYPE_UINT32)
            *(uint32_t *)value = base + field->id;
        else if (field->type == PROTOBUF_C_TYPE_BOOL)
            *(protobuf_c_boolean *)value = (++flags & pattern) != 0;
        else
            continue;
        if (field->label == PROTOBUF_C_LABEL_OPTIONAL)
            *(protobuf_c_boolean *)has = pattern != 0;
    }
}

static void replace_text (char **text, const char *value)
{
    free (*text);
    *text = strdup (value);
}

/* The texts that depend on the load become constant. */
static void number_status (zmq_msg_t *message, Dfs__Envelope *env, unsigned pattern)
{
    Dfs__ClusterStatusReply *reply = env->cluster_status_reply;

    replace_text (&reply->fill_farthest_worker, pattern ? "farthest" : "");
    number_fields (&reply->base, 0, pattern);
    for (uint32_t i = 0; i < reply->n_brokers; i++)
        number_fields (&reply->brokers[i]->base, 500 + 1000 * i, pattern);
    for (uint32_t i = 0; i < reply->n_workers; i++) {
        replace_text (&reply->workers[i]->state, "up");
        replace_text (&reply->workers[i]->condition, i ? "full" : "ok");
        replace_text (&reply->workers[i]->trouble, i ? "trouble" : "");
        number_fields (&reply->workers[i]->base, 1000 + 1000 * i, pattern);
    }
    repack (message, env);
}

EXPORTED int zmq_msg_send (zmq_msg_t *message, void *socket, int flags)
{
    Dfs__Envelope *env = unpack (message, socket);

    if (env && env->body_case == DFS__ENVELOPE__BODY_CHANGE)
        filter_changes (message, socket, env);
    else if (env && env->body_case == DFS__ENVELOPE__BODY_SETTLE)
        filter_settle (socket, env);
    else if (env && !is_background (env))
        filter_request (message, socket, *env);
    dfs__envelope__free_unpacked (env, NULL);
    return real_send (message, socket, flags);
}

EXPORTED int zmq_msg_recv (zmq_msg_t *message, void *socket, int flags)
{
    if (real_recv (message, socket, flags) < 0)
        return -1;
    Dfs__Envelope *env = unpack (message, socket);

    if (status_pattern && env &&
        env->body_case == DFS__ENVELOPE__BODY_CLUSTER_STATUS_REPLY)
        number_status (message, env, (unsigned)atoi (status_pattern));
    else if (env && env->body_case == DFS__ENVELOPE__BODY_CHANGED)
        filter_results (message, socket, env);
    else if (env && env->has_seq)
        filter_reply (message, socket, *env);
    dfs__envelope__free_unpacked (env, NULL);
    return (int)zmq_msg_size (message);
}

/* A later socket may get the same address, and must not inherit the pending errors. */
EXPORTED int zmq_close (void *socket)
{
    int (*real_close) (void *);

    pthread_mutex_lock (&lock);
    for (size_t i = n_pending; i-- > 0;)
        if (pending[i].socket == socket)
            pending[i] = pending[--n_pending];
    for (size_t i = n_newest; i-- > 0;)
        if (newest[i].socket == socket)
            newest[i] = newest[--n_newest];
    pthread_mutex_unlock (&lock);
    *(void **)&real_close = dlsym (RTLD_NEXT, "zmq_close");
    return real_close (socket);
}
