/* SPDX-License-Identifier: MPL-2.0 */
/* Sends the results of changes to clients, on the reactor thread. The results of one
 * batch go to each session in one message, unless they exceed its limits. */
#include <string.h>

#include "broker/links/proposals/pending_private.h"
#include "broker/links/transport/reply.h"
#include "msgs/features.h"

#define RESULT_BYTES_MAX (900 * 1024) /* packed results in one message */

/* Sends the queued results of SESSION. */
static void send_results (links_t *links, session_t *session)
{
    Dfs__Envelope env;
    Dfs__Changed changed;
    Dfs__ChangeResult rows[SESSION_RESULTS];
    Dfs__LogPosition positions[SESSION_RESULTS];
    Dfs__ChangeResult *list[SESSION_RESULTS];

    dfs__changed__init (&changed);
    changed.results = list;
    for (size_t i = 0; i < session->n_results; i++) {
        dfs__change_result__init (&rows[i]);
        rows[i].request = session->results[i].request;
        rows[i].result = session->results[i].result;
        message_tell (&rows[i], tentative, session->results[i].tentative != 0);
        if (rows[i].tentative && session->results[i].epoch_tag) {
            dfs__log_position__init (rows[i].position = &positions[i]);
            positions[i].epoch_tag = session->results[i].epoch_tag;
            positions[i].index = session->results[i].tentative;
        }
        list[changed.n_results++] = &rows[i];
    }
    session->n_results = 0;
    session->results_bytes = 0;
    dfs__envelope__init (&env);
    message_set (&env, seq, session->results_seq);
    envelope_put (&env, &changed.base);
    reply_to_session (links, session, &env);
}

void results_add (links_t *links, const pending_change_t *change, Dfs__OpResult *result)
{
    session_t *session = clients_get (links->clients, change->session);
    size_t bytes = 64 + 34 * result->n_missing +
                   (result->text ? strlen (result->text) : 0) +
                   (result->attr ? dfs__attr__get_packed_size (result->attr) : 0);

    if (!session || !session->conn)
        return; /* the client repeats the request after it reconnects */
    if (session->n_results == SESSION_RESULTS ||
        session->results_bytes + bytes > RESULT_BYTES_MAX)
        send_results (links, session);
    if (list_empty (&session->results_node))
        list_push (&links->pending->to_reply, &session->results_node);
    if (session->n_results == 0)
        session->results_seq = change->seq;
    else if (session->results_seq != change->seq)
        session->results_seq = 0;
    session->results[session->n_results].request = change->request;
    session->results[session->n_results].result = result;
    session->results[session->n_results].tentative = change->tentative;
    session->results[session->n_results].epoch_tag = change->epoch_tag;
    session->n_results++;
    session->results_bytes += bytes;
}

void results_send (links_t *links)
{
    LIST_EACH (session_t, session, &links->pending->to_reply, results_node) {
        list_remove (&session->results_node);
        if (session->n_results)
            send_results (links, session);
    }
}

/* Brokers on one host lose their memory together. A cluster whose brokers all share a
 * host does not claim to survive the failure of that host. */
bool results_may_be_early (const links_t *links)
{
    const cluster_node_t *brokers = links->config.cluster->brokers;
    bool shared = false, separate = false;

    for (size_t i = 0; i < links->config.cluster->n_brokers; i++)
        for (size_t k = 0; k < i; k++)
            if (core_host_hash (brokers[i].host) == core_host_hash (brokers[k].host))
                shared = true;
            else
                separate = true;
    return links->level >= FEATURE_EARLY_REPLIES && !(shared && separate);
}
