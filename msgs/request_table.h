/* SPDX-License-Identifier: MPL-2.0 */
/* The table of the requests that clients send to a broker. A message with several
 * purposes has one row for each, and the first row that matches applies. The build
 * fails if a body of Envelope is neither in a row nor in OTHER_BODIES.
 *
 * Column     Meaning; transport/request.h and request.c define the values
 * name       The name of the row.
 * BODY       The suffix of the message's DFS__ENVELOPE__BODY_ constant.
 * selector   IF (a condition on the envelope `env`), or ALL in a message's last row.
 * reply      OWN (BODY), or SHARED (BODY) if another row declares that body.
 * senders    Who may send the request.
 * thread     The thread that reads the metadata.
 * properties Which brokers may reply, and what the reply can show.
 * cost       The cost under rate limits.
 * subject    The paths and the point in time that the request names.
 * handler    Starts the request on the reactor (broker/links/clients/frontend.h).
 * lookup     Fills in the reply on the storage thread (broker/state/storage_private.h).
 */
#ifndef MSGS_REQUEST_TABLE_H
#define MSGS_REQUEST_TABLE_H

/* clang-format off */
#define REQUEST_TABLE(X) \
    /* Files. A caller can have less access than the session. */ \
    X (stat_holders, STAT, IF (env->stat->lock_holders), SHARED (STAT_REPLY), \
       FROM_ADMIN, STORAGE_FIRST, READ_LOOKUP | READ_OBSERVED, COST_PATHS, \
       PATHS (stat, 1024, env->stat->at), frontend_query, lookup_stat) \
    X (stat_changes, STAT, IF (env->stat->has_changed_after), SHARED (STAT_REPLY), \
       FROM_USER, STORAGE_FIRST, READ_LOOKUP, COST_PATHS, \
       PATHS (stat, 1024, env->stat->at), frontend_query, lookup_stat) \
    X (stat_caller, STAT, IF (env->stat->caller), SHARED (STAT_REPLY), \
       FROM_USER, STORAGE_FIRST, READ_LOOKUP | READ_OBSERVED, COST_PATHS, \
       PATHS (stat, 1024, env->stat->at), frontend_query, lookup_stat) \
    X (stat, STAT, ALL, OWN (STAT_REPLY), \
       FROM_USER, STORAGE_FIRST, READ_LOOKUP | READ_OBSERVED | READ_PAST, COST_PATHS, \
       PATHS (stat, 1024, env->stat->at), frontend_query, lookup_stat) \
    X (open_prefetch, OPEN, IF (env->open->prefetch), SHARED (OPENED), \
       FROM_USER, STORAGE, READ_LOOKUP | READ_OBSERVED | READ_PAST, COST_PATHS, \
       PATHS (open, 256, env->open->at), frontend_open, lookup_open) \
    X (open, OPEN, ALL, OWN (OPENED), \
       FROM_USER, STORAGE_FIRST, READ_LOOKUP | READ_OBSERVED | READ_PAST, COST_PATHS, \
       PATHS (open, 256, env->open->at), frontend_open, lookup_open) \
    X (change, CHANGE, ALL, OWN (CHANGED), FROM_USER | FROM_INVITED, REACTOR, 0, \
       COST_CHANGES, NOTHING, frontend_change, NULL) \
    X (settle, SETTLE, ALL, SHARED (SETTLE), FROM_USER, STORAGE, READ_COMMITTED, \
       COST_ONE, NOTHING, frontend_query, lookup_settle) \
    X (list_removed, LIST, IF (env->list->removed), SHARED (LISTING), \
       FROM_USER, READER, READ_NAMES, COST_ONE, \
       PATH (list, env->list->at), frontend_list, NULL) \
    X (list, LIST, ALL, OWN (LISTING), \
       FROM_USER, READER, READ_NAMES | READ_PAST, COST_ONE, \
       PATH (list, env->list->at), frontend_list, NULL) \
    X (key_lookup, KEY_LOOKUP, ALL, OWN (KEY_LOOKUP_REPLY), \
       FROM_USER, STORAGE, READ_NAMES, COST_ONE, \
       PATHS (key_lookup, 256, 0), frontend_query, lookup_keys) \
    X (watch, WATCH, ALL, OWN (TOUCHED), FROM_USER, REACTOR, 0, \
       COST_ONE, NOTHING, frontend_watch, NULL) \
    X (events, EVENTS, ALL, OWN (EVENTS_REPLY), FROM_USER, STORAGE, READ_COMMITTED, \
       COST_ONE, NOTHING, event_reads_request, lookup_events) \
    /* File data. A handle proves the permission to read. */ \
    X (fetch, FETCH, ALL, OWN (FETCHING), FROM_USER, REACTOR, \
       READ_STALE | READ_FOLLOWER, COST_PIECES, NOTHING, frontend_fetch, NULL) \
    X (cancel, CANCEL, ALL, OWN (_NOT_SET), FROM_USER, REACTOR, READ_STALE, \
       COST_FREE, NOTHING, frontend_cancel, NULL) \
    X (place, PLACE, ALL, OWN (PLACED), FROM_USER, REACTOR, 0, \
       COST_CHUNKS, NOTHING, frontend_place, NULL) \
    X (extents, EXTENTS, ALL, OWN (EXTENTS_REPLY), FROM_USER, STORAGE, \
       READ_LOOKUP | READ_OBSERVED, COST_ONE, NOTHING, frontend_lookup, lookup_extents) \
    X (locate, LOCATE, ALL, OWN (LOCATED), FROM_USER, STORAGE, READ_STALE, \
       COST_ONE, NOTHING, frontend_lookup, lookup_locate) \
    X (verify, VERIFY, ALL, OWN (VERIFY_REPLY), FROM_USER, STORAGE, 0, \
       COST_ONE, NOTHING, frontend_lookup, lookup_verify) \
    /* The history. */ \
    X (moment, MOMENT, ALL, OWN (MOMENT_REPLY), FROM_USER, STORAGE, 0, \
       COST_ONE, TIME (env->moment->index), frontend_query, lookup_moment) \
    X (history, HISTORY, ALL, OWN (HISTORY_REPLY), FROM_USER, READER, 0, \
       COST_ONE, PATH (history, 0), frontend_query, NULL) \
    X (snapshots, SNAPSHOTS, ALL, OWN (SNAPSHOTS_REPLY), FROM_USER, STORAGE, 0, \
       COST_ONE, NOTHING, frontend_query, lookup_snapshots) \
    X (job_state, JOB_STATE, ALL, OWN (JOB_STATE_REPLY), FROM_ADMIN, STORAGE, 0, \
       COST_ONE, NOTHING, frontend_query, lookup_job_state) \
    /* Users. A gateway must not be able to renew a user's session forever. */ \
    X (login, USERS, IF (env->users->login), SHARED (USERS_REPLY), \
       FROM_USER | FROM_OWN_KEY, REACTOR, 0, COST_ONE, NOTHING, login_request, NULL) \
    X (gateways, USERS, IF (env->users->gateways), SHARED (USERS_REPLY), \
       FROM_USER, REACTOR, 0, COST_ONE, NOTHING, login_list_gateways, NULL) \
    X (may, USERS, \
       IF (env->users->may_write || env->users->may_list || env->users->may_s3), \
       SHARED (USERS_REPLY), FROM_USER, STORAGE, READ_OBSERVED, \
       COST_ONE, NOTHING, frontend_query, lookup_may) \
    X (credentials, USERS, IF (env->users->credentials), SHARED (USERS_REPLY), \
       FROM_ADMIN | FROM_OWN_KEY, STORAGE, READ_OBSERVED, \
       COST_ONE, NOTHING, frontend_query, lookup_credentials) \
    X (web_link, USERS, IF (env->users->web_link), SHARED (USERS_REPLY), FROM_USER, \
       STORAGE, READ_OBSERVED, COST_ONE, NOTHING, frontend_query, lookup_web_link) \
    X (access_key, USERS, IF (env->users->access), SHARED (USERS_REPLY), FROM_USER, \
       STORAGE, READ_OBSERVED, COST_ONE, NOTHING, frontend_query, lookup_access_key) \
    X (anonymous, USERS, IF (env->users->anonymous), SHARED (USERS_REPLY), FROM_USER, \
       STORAGE, READ_OBSERVED, COST_ONE, NOTHING, frontend_query, lookup_anonymous) \
    X (settings, USERS, IF (env->users->has_settings_of), SHARED (USERS_REPLY), \
       FROM_USER, STORAGE, READ_OBSERVED, \
       COST_ONE, NOTHING, frontend_query, lookup_settings) \
    X (users, USERS, ALL, OWN (USERS_REPLY), FROM_USER, STORAGE, READ_OBSERVED, \
       COST_ONE, NOTHING, frontend_query, lookup_users) \
    X (account, ACCOUNT, ALL, OWN (ACCOUNT_REPLY), FROM_USER, STORAGE, READ_OBSERVED, \
       COST_ONE, NOTHING, frontend_query, lookup_account) \
    X (rights, RIGHTS, ALL, OWN (RIGHTS_REPLY), FROM_USER, STORAGE, 0, \
       COST_ONE, PATH (rights, 0), frontend_query, lookup_rights) \
    X (audit, AUDIT, ALL, OWN (AUDIT_REPLY), FROM_ADMIN, STORAGE, 0, \
       COST_ONE, NOTHING, frontend_query, lookup_audit) \
    /* Sessions and the status. */ \
    X (hello, HELLO, ALL, OWN (WELCOME), FROM_ANYONE, REACTOR, 0, \
       COST_FREE, NOTHING, frontend_hello, NULL) \
    X (ping, PING, ALL, SHARED (PING), FROM_ANYONE, REACTOR, 0, \
       COST_FREE, NOTHING, frontend_ping, NULL) \
    X (status, CLUSTER_STATUS, ALL, OWN (CLUSTER_STATUS_REPLY), FROM_USER | FROM_NODE, \
       REACTOR, READ_STALE | READ_UNHEALTHY, COST_ONE, NOTHING, frontend_status, NULL) \
    X (census, CENSUS, ALL, OWN (CENSUS_REPLY), FROM_USER, STORAGE, READ_STALE, \
       COST_ONE, NOTHING, frontend_lookup, lookup_census) \
    X (node_report, NODE_REPORT, ALL, SHARED (ADMIN_REPLY), FROM_USER, REACTOR, 0, \
       COST_FREE, NOTHING, node_services_report, NULL) \
    X (mount_state, MOUNT_STATE, ALL, OWN (FLUSH_ORDER), FROM_USER, REACTOR, 0, \
       COST_ONE, NOTHING, frontend_mount_state, NULL) \
    X (flush, FLUSH, ALL, OWN (FLUSH_REPLY), FROM_ADMIN | FROM_NODE, REACTOR, 0, \
       COST_ONE, NOTHING, frontend_flush, NULL) \
    /* Administration. Every user may search for a variant of a policy, and the web \
     * interface tells every user whether a deletion can be undone. */ \
    X (policy_variants, ADMIN, IF (ADMIN_ACTION (POLICIES) && env->admin->policy), \
       SHARED (ADMIN_REPLY), FROM_USER, REACTOR, 0, \
       COST_ONE, NOTHING, frontend_admin, NULL) \
    X (policies, ADMIN, IF (ADMIN_ACTION (POLICIES)), SHARED (ADMIN_REPLY), \
       FROM_ADMIN | FROM_WEB, REACTOR, 0, COST_ONE, NOTHING, frontend_admin, NULL) \
    X (explain, ADMIN, IF (ADMIN_ACTION (RECLAIM_EXPLAIN)), SHARED (ADMIN_REPLY), \
       FROM_ADMIN, STORAGE, 0, COST_ONE, NOTHING, frontend_admin, lookup_explain) \
    X (admin, ADMIN, ALL, OWN (ADMIN_REPLY), FROM_ADMIN, REACTOR, 0, \
       COST_ONE, NOTHING, frontend_admin, NULL) \
    X (scrub, SCRUB, ALL, OWN (SCRUB_REPLY), FROM_ADMIN, REACTOR, 0, \
       COST_ONE, NOTHING, frontend_scrub, NULL) \
    X (backup, BACKUP, ALL, OWN (BACKUP_REPLY), FROM_ADMIN, BACKUP, READ_STALE, \
       COST_ONE, NOTHING, frontend_backup, NULL) \
    /* A step that writes a log entry gets an empty AdminReply instead. */ \
    X (master_key, MASTER_KEY, ALL, OWN (MASTER_KEY_REPLY), FROM_ADMIN, STORAGE, 0, \
       COST_ONE, NOTHING, frontend_master_key, lookup_master_key)

/* The messages that only nodes send, and that are no reply to a client's request. */
#define OTHER_BODIES(X) \
    X (DIRECTORY) X (ACCESS) X (HEARTBEAT) X (ANNOUNCEMENT) X (CHANGES) X (CHANGES_ACK) \
    X (SEND_ORDER) X (CANCEL_ORDER) X (STREAM_READY) X (SEND_REFUSED) X (YIELD_ORDER) \
    X (YIELDED) X (DURABLE) X (CREDIT) X (REFUSED) X (REPLICATE) X (RECODE) \
    X (STORE_ORDER) X (VERIFY_ORDER) X (SCRUB_ORDER) X (DROP_ORDER) X (ORDER_RESULT) \
    X (TRACED_STEPS)
/* clang-format on */

#endif
