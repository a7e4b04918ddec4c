/* SPDX-License-Identifier: MPL-2.0 */
/* A preloaded library that makes the change feed of a client report the wrong inodes.
 */
#include <dlfcn.h>
#include <zmq.h>

#include "msgs/transport/envelope.h"

int zmq_msg_recv (zmq_msg_t *message, void *socket, int flags)
{
    int (*real_recv) (zmq_msg_t *, void *, int);

    *(void **)&real_recv = dlsym (RTLD_NEXT, "zmq_msg_recv");
    const int size = real_recv (message, socket, flags);
    Dfs__Envelope *env =
        size > 0 ? dfs__envelope__unpack (NULL, (size_t)size, zmq_msg_data (message))
                 : NULL;
    if (!env)
        return size;
    if (env->body_case == DFS__ENVELOPE__BODY_TOUCHED) {
        for (size_t i = 0; i < env->touched->n_inodes; i++)
            env->touched->inodes[i] = UINT32_MAX;
        zmq_msg_close (message);
        zmq_msg_init_size (message, dfs__envelope__get_packed_size (env));
        dfs__envelope__pack (env, zmq_msg_data (message));
    }
    dfs__envelope__free_unpacked (env, NULL);
    return (int)zmq_msg_size (message);
}
