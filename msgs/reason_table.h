/* SPDX-License-Identifier: MPL-2.0 */
/* The table of reasons (reason.h). A new reason needs one row, with an unused number:
 *
 *     X (number, NAME, (argument types), "wording", NOT_FROZEN)
 *
 * The wording can change at any time. The number and the types cannot, because they are
 * stored. The last column is the text that format levels 1 to 3 store instead of the
 * number, and never changes. FROZEN means that this text equals the wording, so copy
 * the wording there before you change it. t/unit/msgs/reasons enforces these rules.
 *
 * Type      Value
 * NUMBER    An integer, a boolean or an enum value.
 * SIZE      Bytes.
 * DURATION  Nanoseconds.
 * TIME      Nanoseconds since 1970.
 * TEXT      A name: a string or a ProtobufCBinaryData. NULL is absent.
 * PATH      The result of reason_path.
 * CAUSE     Another reason.
 *
 * Markup    Meaning
 * {1}       Argument 1, formatted according to its type.
 * {1.64}    At most 64 bytes of that.
 * {1n}      A plain number. {1s} is signed, and {1x} is hexadecimal.
 * {1d}      A time with the name of the month. {1i} follows ISO 8601.
 * {1w}      A name without spaces, which helps to recognize a frozen text.
 * {1?A|B}   A if the argument is present, and otherwise B, which is optional.
 * {1:A|B}   A if the argument is 0, B if it is 1, and so on. The last alternative also
 *           applies to all higher values.
 */
#ifndef MSGS_REASON_TABLE_H
#define MSGS_REASON_TABLE_H

/* clang-format off */
/* Refusals, and the notes of a restore. Their numbers start at 1. */
#define REASON_REFUSALS(X) \
    /* Refusals that consist only of an error code. */ \
    X (1, ENOENT, (), "no such file or directory", FROZEN) \
    X (2, EEXIST, (), "already exists", FROZEN) \
    X (3, ENOTDIR, (), "not a directory", FROZEN) \
    X (4, EISDIR, (), "is a directory", FROZEN) \
    X (5, ENOTEMPTY, (), "directory not empty", FROZEN) \
    X (6, ECONFLICT, (), "version conflict", FROZEN) \
    X (7, EPERM, (), "permission denied", FROZEN) \
    X (8, EINVAL, (), "invalid argument", FROZEN) \
    X (9, ENAMETOOLONG, (), "name too long", FROZEN) \
    X (10, ESTALE, (), "stale", FROZEN) \
    X (11, ETOOBIG, (), "too large", FROZEN) \
    X (12, ENOMEM, (), "memory budget exceeded", FROZEN) \
    X (13, ELOOP, (), "too many levels of links, or a move into itself", FROZEN) \
    /* Log entries, sessions and jobs. */ \
    X (14, NOT_SEEDED, (), "the cluster is not initialized yet", \
       "the cluster is not seeded yet") \
    X (15, LEVEL_TOO_LOW, (), \
       "the operation needs a higher format level: an administrator can raise it " \
       "with 'dfs-client admin upgrade'", "operation of a higher level") \
    X (16, STEP_LIMIT_INVALID, (NUMBER, NUMBER), \
       "the record limit of a job step must be between {1} and {2}", \
       "a step takes {1} to {2} records") \
    X (17, NO_JOB, (), "no such job", FROZEN) \
    X (18, JOB_OF_CLIENT, (), "the job is still being run by its client", \
       "its client goes on with it") \
    X (19, SESSION_EXPIRED, (), "session has expired", FROZEN) \
    X (20, SESSION_OF_OTHER, (), "the session belongs to another user", \
       "session is another user's") \
    X (21, RESULT_FORGOTTEN, (), \
       "the request was already answered, and its result is no longer stored", \
       "request was answered before") \
    X (390, EXPIRED_BEFORE, (), \
       "the session expired before the request was applied", NOT_FROZEN) \
    /* Paths and names. */ \
    X (22, NAME_EMPTY, (), "the name is empty", "empty name") \
    X (23, NAME_LENGTH, (NUMBER), \
       "the name is too long: {1} bytes, but the limit is 255", \
       "name of {1} bytes; 255 are allowed") \
    X (24, NAME_CHARACTERS, (), "a name must not contain '/' or a NUL byte", \
       "name with '/' or NUL") \
    X (25, NAME_RESERVED, (TEXT), "'{1}' is not allowed as a name in a path", \
       "'{1}' is not a name") \
    X (26, PATH_RELATIVE, (), "path is not absolute", FROZEN) \
    X (27, PATH_LENGTH, (NUMBER, NUMBER), \
       "the path is too long: {1} bytes, but the limit is {2}", \
       "path of {1} bytes; {2} are allowed") \
    X (28, PATH_ABSOLUTE, (), \
       "a path that is relative to an inode must not start with '/'", \
       "path below an inode is absolute") \
    X (29, IN_MIRROR, (TEXT), \
       "the path is in a read-only mirror of {1.200}: make the change on the " \
       "primary", "comes from {1.200}, and is changed there") \
    X (30, BEHIND_REMOTE_LINK, (TEXT), \
       "the path is in another cluster, behind the remote link to {1.300}", \
       "is in another cluster: {1.300} leads there") \
    X (31, DIRECTORY_REMOVED, (), "the directory was removed", \
       "directory was removed") \
    X (32, INODE_GONE, (NUMBER), "inode {1} no longer exists", "inode {1} is gone") \
    X (33, SAME_FILE, (), "source and target are the same file", FROZEN) \
    X (34, FILE_TYPE_INVALID, (), \
       "cannot create the file: its type is invalid or does not match the other " \
       "arguments", "nothing of this kind can be made") \
    X (35, REMOTE_TARGET_INVALID, (), \
       "the target of a remote link must have the form CLUSTER:/PATH", \
       "not a path of another cluster") \
    X (36, VERSION_DIFFERS, (NUMBER, NUMBER), \
       "version conflict: the current version is {1}, but version {2} was expected", \
       "version is {1}, not {2}") \
    X (37, ROOT_REMOVAL, (), "the root directory cannot be removed", \
       "the root cannot be removed") \
    X (38, SYMLINK_TARGET_INVALID, (), \
       "invalid symbolic link target: it is empty, too long or contains a NUL byte", \
       "bad target of a symlink") \
    X (39, OBJECT_PATH_INVALID, (), \
       "the path of an object must have the form DIRECTORY//KEY", \
       "the path of an object is DIRECTORY//KEY") \
    X (40, FOLDER_HAS_SETTINGS, (), "the directory has settings of its own", \
       NOT_FROZEN) \
    X (41, MOVE_INTO_ITSELF, (), "cannot move a directory into itself", \
       "a directory cannot move into itself") \
    X (42, ROOT_MOVE, (), "the root directory cannot be moved or replaced", \
       "the root cannot be moved or replaced") \
    /* Attributes and file locks. */ \
    X (43, ASSIGN_EXTENT_LIMIT, (), \
       "cannot change the policy of the file, because it has too many extents", \
       "file has too many extents to change its policy") \
    X (44, ATTRIBUTES_INVALID, (), \
       "the attributes sent with this operation must not include a path or a policy", \
       "attributes of an operation name a path or policy") \
    X (45, CHOWN_IDS_DENIED, (), \
       "only an administrator, or a key created with --mount, can change the uid or " \
       "gid of a file", \
       "only a key made with --mount gives files to users of a machine") \
    X (46, CHOWN_DENIED, (), "only administrators can change an owner", FROZEN) \
    X (47, OWNER_NOT_USER, (TEXT), "the new owner '{1.63}' is not a user", FROZEN) \
    X (48, INODE_LIMIT, (), "too many inodes in one request", \
       "too many inodes at once") \
    X (49, FILE_LOCK_LIMIT, (), "too many locks on one file", FROZEN) \
    X (50, FILE_LOCK_NO_SESSION, (), "cannot lock a file without a session", \
       "a lock belongs to a session") \
    X (51, FILE_LOCKED, (), "the file is locked by another process or client", \
       "somebody else has locked it") \
    X (52, SETID_DENIED, (), \
       "this mode grants the privileges of the file's numeric owner, so it needs an " \
       "administrator or a key with --mount", NOT_FROZEN) \
    X (53, XATTR_NAME_INVALID, (), \
       "invalid extended attribute name: it is empty, too long or contains a NUL " \
       "byte", "bad name of an attribute") \
    X (54, XATTR_EXISTS, (), "the extended attribute already exists", \
       "attribute is there") \
    X (55, NO_XATTR, (), "no such attribute", FROZEN) \
    X (56, XATTR_LIMIT, (NUMBER), \
       "the extended attributes of a file cannot exceed {1} bytes in total", \
       "attributes of more than {1} bytes") \
    /* File content and uploads. */ \
    X (57, EXTENT_OFFSET, (NUMBER, NUMBER), \
       "an extent starts at offset {1}, but offset {2} was expected", \
       "extent at {1} where {2} is expected") \
    X (58, EXTENT_LENGTH, (), "an extent has an invalid length", \
       "extent has a bad length") \
    X (59, HOLE_WITH_DIGEST, (), "a hole extent must not have a digest", \
       "hole has a digest") \
    X (60, EXTENT_TYPE, (), "an extent has an unknown type", \
       "extent has an unknown kind") \
    X (61, EXTENT_DIGEST, (), "an extent has no valid digest", "extent has no digest") \
    X (62, EXTENT_BEYOND_CHUNK, (), \
       "an extent extends beyond its chunk, or the chunk is too large", \
       "extent is not within its chunk") \
    X (63, INLINE_DOMAIN, (), "an inline extent must not have a domain", \
       "inline extent in a domain") \
    X (64, EXTENT_ENCRYPTION, (), \
       "an extent does not match the encryption of its file", FROZEN) \
    X (65, INLINE_LENGTH, (), \
       "the length of the inline content does not match its extent", \
       "inline length differs") \
    X (66, INLINE_TOO_LARGE, (), \
       "the content is too large to be stored inline in the metadata", \
       "content is too large to be inlined") \
    X (67, INLINE_DIGEST, (), "the inline content does not match its digest", \
       "inline bytes do not match their digest") \
    X (68, INLINE_SPACE, (), \
       "the space for inline content in the metadata is used up", \
       "no room for inline contents") \
    X (69, CHUNK_LENGTH, (NUMBER), \
       "the chunk is already recorded with a different length, {1} bytes", \
       "chunk has another length: {1}") \
    X (70, ENTRY_EXTENT_LIMIT, (), \
       "too many extents for one log entry: stage them in an upload first", \
       "too many extents in one entry: stage them") \
    X (71, ADJACENT_HOLES, (), "two adjacent extents are holes: they must be merged", \
       "two holes side by side") \
    X (72, CHUNKS_MISSING, (NUMBER), "{1} chunks must be sent again", FROZEN) \
    X (73, PAGE_LIMIT, (), "the file has too many extent pages", \
       "file has too many pages") \
    X (74, NO_MEMORY_FOR_EXTENTS, (), "out of memory for the extents of the file", \
       "too many extents at once") \
    X (75, TOO_FRAGMENTED, (), "the file is too fragmented: rewrite it completely", \
       "file is in too many pieces: write it anew") \
    X (76, COMMIT_MODE, (), "a commit must create, replace or append to a file", \
       "commit neither creates nor replaces nor appends") \
    X (77, NOT_REGULAR, (), "not a regular file", FROZEN) \
    X (78, PLACED_TOO_FEW, (NUMBER, NUMBER), \
       "the chunks were placed for {1} replicas, but the policy of the file is " \
       "stricter ({2} replicas)", "placed for {1} copies, to be kept as {2}") \
    X (79, STAGED_OTHER_KEY, (), "the upload was staged under another encryption key", \
       FROZEN) \
    X (80, STAGED_OTHER_POLICY, (NUMBER, NUMBER), \
       "upload was staged under policy {1}, not {2}", FROZEN) \
    X (81, SIZE_MISMATCH, (NUMBER, NUMBER), \
       "the extents cover {1} bytes, but the size is {2} bytes", \
       "extents cover {1} bytes, not {2}") \
    X (82, STAGED_PAGES_SPARSE, (), \
       "too many extents of the upload are in partly filled pages", \
       "staged pages are not full") \
    X (83, COMMIT_PAGE_LIMIT, (), "the file would have too many extent pages", \
       "file would have too many pages") \
    X (84, UPLOAD_CLOSED, (), "the upload is already closed", "upload is closed") \
    X (85, UPLOAD_LIMIT, (), "this session has too many uploads in progress", \
       "too many uploads at once") \
    X (86, PAGE_DIFFERS, (), \
       "this page of the upload was already staged with different content", \
       "page was staged with other content") \
    X (87, UPLOAD_TOO_LARGE, (), "upload has too many pages or extents", FROZEN) \
    X (88, PAGE_EMPTY, (), "a page of an upload must have at least one extent", \
       "page without extents") \
    X (89, UPLOAD_OTHER_POLICY, (NUMBER), \
       "the upload was started under a different policy (policy {1})", \
       "upload is under policy {1}") \
    X (90, NO_UPLOAD, (), "no such upload", FROZEN) \
    X (91, NO_UPLOAD_PAGE, (NUMBER, NUMBER), "upload has no page {1} at offset {2}", \
       FROZEN) \
    X (92, FILE_REPLACED, (), "the file was replaced after it was opened", FROZEN) \
    X (93, MERGE_INVALID, (), "a merge needs a version and cannot change attributes", \
       FROZEN) \
    X (94, RANGE_LIMIT, (), "too many ranges in one write", \
       "too many ranges in one entry") \
    X (95, RANGE_ORDER, (), \
       "the ranges of a write must be nonempty, in ascending order, and must not " \
       "overlap", "ranges do not rise") \
    X (96, RANGE_NOT_COVERED, (), \
       "the extents of a write do not exactly cover their range", \
       "extents do not cover their range") \
    X (97, RANGE_WITH_HOLE, (), "a write must send a hole as a range without extents", \
       "a hole is a range without extents") \
    X (98, RANGE_BEYOND_END, (), \
       "a range of the write ends beyond the new end of the file", \
       "a range ends behind the end of the file") \
    X (99, MERGE_RANGES, (), "a merge needs ranges within the file", FROZEN) \
    /* Policies and cluster members. */ \
    X (100, POLICY_NAME_TAKEN, (), "a policy with this name already exists", \
       "a policy with this name is there") \
    X (101, CODE_UNSUPPORTED, (NUMBER, NUMBER), \
       "the erasure code {1}+{2} is not supported: use 2 to 12 data shards and 1 to " \
       "4 parity shards", FROZEN) \
    X (102, VARIANT_STORAGE, (NUMBER), \
       "a variant uses the storage settings of its base: change policy {1}", FROZEN) \
    X (103, POLICY_REMOVED, (NUMBER), "policy {1} was removed", FROZEN) \
    X (104, POLICY_LIMIT, (), "the cluster has reached its limit of policies", \
       "too many policies") \
    X (105, NODE_ID_TAKEN, (NUMBER, TEXT), "node ID {1} already belongs to {2}", \
       "member {1} is {2}") \
    X (106, NODE_REMOVED, (NUMBER), \
       "node {1} was removed from the cluster, and its ID cannot be used again", \
       "member {1} was removed") \
    X (107, NODE_NAME_TAKEN, (TEXT, NUMBER), \
       "the name {1} already belongs to node {2}", "{1} is member {2}") \
    X (108, NODE_LIMIT, (), "the cluster has reached its limit of nodes", \
       "too many members") \
    X (109, NO_POLICY, (NUMBER), "policy {1} does not exist", "no policy {1}") \
    X (110, DEFAULT_POLICY_REMOVAL, (), "the default policy cannot be removed", \
       "the default policy stays") \
    X (111, POLICY_HAS_VARIANT, (TEXT), \
       "policy {1?{1.64}|?} is a variant of this policy: remove the variant first", \
       "policy {1?{1.64}|?} is a variant of it; remove that one first") \
    X (112, POLICY_REMOVAL_CONFLICT, (NUMBER), \
       "policy {1} was changed during its removal: try again", \
       "policy {1} was changed meanwhile") \
    X (113, SEED_INVALID, (), \
       "the initial configuration of the cluster is invalid or exceeds a limit", \
       "seed is out of range") \
    X (114, SEED_WITHOUT_POLICY, (), \
       "the initial configuration of the cluster has no default policy", \
       "seed has no policy 1") \
    X (115, POLICY_TWICE, (NUMBER), "policy {1} is defined twice", "policy {1} twice") \
    X (116, NODE_TWICE, (TEXT), "node {1} is defined twice", "member {1} twice") \
    X (117, USER_TWICE, (TEXT), "user {1} is defined twice", "user {1} twice") \
    X (118, ALREADY_SEEDED, (), "the cluster is already initialized", \
       "the cluster is seeded already") \
    X (119, POLICY_BEING_REMOVED, (NUMBER), "policy {1} is being removed", FROZEN) \
    X (120, REPLICA_LIMIT, (NUMBER, NUMBER), \
       "cannot keep {1} replicas: the limit is {2}", \
       "{1} replicas: at most {2} are kept") \
    X (121, POLICY_INVALID, (NUMBER), \
       "policy {1} is invalid: its replica counts, chunk size or name length are " \
       "out of range", "policy {1} is out of range") \
    X (122, NODE_INVALID, (NUMBER), \
       "node {1} has an invalid ID, name, host, port, location or key", \
       "member {1} is out of range") \
    /* Users, groups and keys. */ \
    X (123, USER_NAME_INVALID, (TEXT, NUMBER), \
       "invalid name '{1.80}': use at most {2} letters, digits, '.', '_' and '-', " \
       "and begin with a letter or digit", \
       "'{1.80}': the name of a user has letters, digits, '.', '_' and '-', begins " \
       "with a letter or digit, and has at most {2}") \
    X (124, REMOTE_NAME_INVALID, (TEXT, NUMBER), \
       "invalid name '{1.80}': a remote user must be named NAME@CLUSTER, with at " \
       "most {2} characters", \
       "'{1.80}': who comes from another cluster is called NAME@CLUSTER, with at " \
       "most {2} letters") \
    X (125, LOGOUT_OF_KEY, (), \
       "only a user can log out of web sessions, not a program key", \
       "only a user has web sessions") \
    X (126, NO_PRINCIPAL, (TEXT), "no user or group is named '{1.63}'", \
       "no user or group '{1.63}'") \
    X (127, KEY_BY_KEY, (), "a program key cannot create other keys", \
       "a program makes no keys") \
    X (128, KEY_FOR_OTHER, (), "only administrators can create keys for other users", \
       "only administrators make keys for others") \
    X (129, MOUNT_KEY_ADMIN_ONLY, (), \
       "only administrators can create keys with --mount", \
       "only administrators make keys that speak for a machine") \
    X (130, NO_USER_NAMED, (TEXT), "no user is named '{1.63}'", "no user '{1.63}'") \
    X (131, PROGRAM_KEY_LIMIT, (NUMBER), \
       "the owner has reached the limit of {1} program keys and access keys", \
       "{1} keys for programs, and no more are kept") \
    X (132, USER_LIMIT, (), \
       "the cluster has reached its limit of users, groups and program keys", \
       "too many users") \
    X (133, KEY_KIND, (), \
       "the request must have either a public key or an access key ID", \
       "a program has one key") \
    X (134, ACCESS_ID_INVALID, (NUMBER), \
       "an access key ID must consist of {1} uppercase letters and digits", \
       "an id has {1} letters and digits") \
    X (135, ACCESS_ID_TAKEN, (), "an access key with this ID already exists", \
       "there is a key with this id") \
    X (3410, IMPORT_SUPERSEDED, (), \
       "this cluster has revoked it, or has another one in its place", NOT_FROZEN) \
    X (3400, RENEW_NOT_ACCESS_KEY, (), \
       "only an S3 access key can be renewed: remove this key, and create it again", \
       NOT_FROZEN) \
    X (136, KEY_SCOPE_INVALID, (), \
       "a key needs a directory and one of the permissions read, add or write", \
       "a program may read, add or write in a directory") \
    X (137, KEY_DIRECTORY_MISSING, (), \
       "the directory for the key does not exist; create it with 'dfs-client mkdir'", \
       "the directory that it is to reach is not there") \
    X (138, KEY_NOT_DIRECTORY, (), "the path for a key must be a directory", \
       "a key reaches a directory") \
    X (139, KEY_EXCEEDS_OWNER, (NUMBER), \
       "a key cannot have more permissions than its owner, who has at most " \
       "{1:read|read|add} permission on the key's directory (choose the directory " \
       "with --dir; the default is /)", \
       "a key cannot do more there than its owner, who may only {1:read|read|add}") \
    X (269, KEY_OWNER_NO_MANAGER, (), \
       "the key's owner lacks the manage permission on the key's directory (choose " \
       "the directory with --dir; the default is /)", NOT_FROZEN) \
    X (140, KEY_NAME_TAKEN, (), "a user, group or key with this name already exists", \
       "there is a user or key of this name") \
    X (141, EXPIRY_PASSED, (), "the expiry time has already passed", FROZEN) \
    X (142, NO_KEY, (), "no such key", FROZEN) \
    X (3200, KEY_NAME_OF_OWNER, (TEXT), "{1} already has a key with this name", \
       NOT_FROZEN) \
    X (3201, KEY_AMBIGUOUS, (TEXT), \
       "this name needs the key's owner, as in {1}; see 'dfs-client key list'", \
       NOT_FROZEN) \
    X (3202, KEY_GRANT_LIMIT, (NUMBER), \
       "the keys of one user cannot have more than {1} grants in total", NOT_FROZEN) \
    X (3203, KEY_GRANT_REFUSED, (TEXT, NUMBER), \
       "{1.300}: {2:the directory does not exist|not a directory|a key cannot have " \
       "more permissions than its owner has here}", NOT_FROZEN) \
    X (3290, KEY_WITHOUT_POLICY, (), \
       "only a key that was created with a policy can get another one", NOT_FROZEN) \
    X (143, ACCESS_REVOKED, (), \
       "the user or key on whose behalf this request was made no longer has access", \
       "who is spoken for cannot come in any more") \
    X (144, PUBLIC_KEY_LENGTH, (NUMBER), "a public key must have 32 bytes, not {1}", \
       "a public key has 32 bytes, not {1}") \
    X (145, PUBLIC_KEY_TAKEN, (TEXT), "this key already belongs to user {1}", \
       "this key is of user {1}") \
    X (146, LABEL_TOO_LONG, (NUMBER), "the label of a key can have at most {1} bytes", \
       "label of a key: at most {1} bytes") \
    X (147, NO_MEMORY_FOR_KEYS, (), "out of memory for the keys of the user", \
       "no room for keys") \
    X (148, USER_KEY_LIMIT, (TEXT, NUMBER), \
       "user {1} has reached the limit of {2} keys: remove the keys of a machine " \
       "with 'dfs-client admin user revoke'", \
       "{1} has {2} keys, and no more are kept: 'dfs-client admin user forget' " \
       "takes those of a machine away") \
    X (149, LAST_ADMIN, (TEXT), \
       "{1} is the last administrator, and the cluster must keep at least one", \
       "{1} is the last administrator") \
    X (150, NO_MEMORY_FOR_KEY, (), "out of memory for a key", "no room for a key") \
    X (151, USER_NAME_TAKEN, (), "a user, group or key with this name already exists", \
       "there is a user of this name") \
    X (152, GATEWAY_AS_ADMIN, (), "a gateway cannot also be an administrator", \
       "a gateway is no administrator") \
    X (153, NO_MACHINE_KEY, (TEXT, TEXT), "user {1} has no key for machine '{2.63}'", \
       "{1} has no key of machine '{2.63}'") \
    X (154, NO_USER, (), "no such user", FROZEN) \
    X (155, INVITATION_WITHOUT_KEY, (), "an invitation needs a key", \
       "an invitation has a key") \
    X (156, USER_STEP_INVALID, (), \
       "the request does not specify a valid action for the user", \
       "what becomes of the user is not said") \
    X (157, NOT_A_GROUP, (TEXT), "{1} is a user, not a group", "{1} is a user") \
    X (158, NO_GROUP, (), "no such group", FROZEN) \
    X (159, GROUP_EMPTY, (), "a new group needs at least one member", \
       "a group has members") \
    X (160, NO_MEMORY_FOR_MEMBERS, (), "out of memory for the members of the group", \
       "no room for members") \
    X (161, INVITATION_REVOKED, (), "this invitation was revoked", \
       "this invitation was taken back") \
    X (162, INVITATION_USED, (TIME, TEXT), \
       "this invitation was already used on {1d} by {2?{2}|another machine}", \
       "this invitation was used on {1d} by {2?{2}|another machine}") \
    X (163, INVITATION_EXPIRED, (TIME, TEXT), \
       "this invitation expired on {1d}: an administrator can create a new one with " \
       "'dfs-client admin user invite {2}'", \
       "this invitation was good until {1d}: an administrator makes another with " \
       "'dfs-client admin user invite {2}'") \
    X (164, REMOTE_NAME_TAKEN, (), \
       "a different user already has this name: remove that user first", \
       "somebody else is called so, until they are removed") \
    X (165, REMOTE_KEY_LIMIT, (NUMBER, NUMBER), \
       "too many keys: {1}, but a user can have at most {2}", \
       "{1} keys: nobody has more than {2}") \
    X (166, NAME_OF_OTHER_USER, (TEXT, NUMBER), \
       "the name {1} already belongs to user {2}", "{1} is user {2}") \
    X (167, CATALOG_SPACE, (), \
       "the space for group members and keys is used up: remove some groups or " \
       "keys, or members of large groups", \
       "the groups and keys that there are take all the room for them: remove some, " \
       "or members of large groups") \
    X (168, USER_INVALID, (NUMBER), "user {1} has an invalid ID, name or key", \
       "user {1} is out of range") \
    /* Permissions, quotas and rate limits. */ \
    X (169, ADMIN_ONLY, (), "only administrators can do this", \
       "only for administrators") \
    X (170, NOTHING_SHARED, (TEXT), \
       "permission denied: nothing is shared with {1} yet", FROZEN) \
    X (171, GATEWAY_ALONE, (), \
       "a gateway can make changes only on behalf of a user or key", \
       "a gateway changes only what others ask it to") \
    X (172, SHARE_NOT_DIRECTORY, (), "permissions can be set only on directories", \
       "rights belong to directories") \
    X (173, ROOT_PRIVATE, (), \
       "the root directory cannot be made private, because it inherits no " \
       "permissions", "nothing is above the root") \
    X (174, SHARE_WITH_KEY, (TEXT, TEXT), \
       "cannot share with key {1}: share with its owner, {2}", \
       "{1} is a key of {2}, and may what {2} may") \
    X (175, SHARE_WITH_GATEWAY, (TEXT), \
       "cannot share with gateway {1}: a gateway only acts on behalf of users", \
       "{1} is a gateway, and only speaks for others") \
    X (176, SHARE_LIMIT, (NUMBER), \
       "cannot share a directory with more than {1} users and groups", \
       "it is shared with {1} already") \
    X (177, DIRECTORY_BYTE_QUOTA, (SIZE, SIZE, SIZE), \
       "directory quota exceeded: the limit is {1}, with {2} left, but the " \
       "operation needs {3}", \
       "the quota of {1} above it has {2} left, and this needs {3}") \
    X (178, DIRECTORY_FILE_QUOTA, (NUMBER, NUMBER, NUMBER), \
       "directory quota exceeded: the limit is {1} files, with {2} left, but the " \
       "operation needs {3}", \
       "the quota of {1} files above it has room for {2} more, and this needs {3}") \
    X (179, USER_BYTE_QUOTA, (TEXT, SIZE, SIZE, SIZE), \
       "quota of user {1} exceeded: the limit is {2}, with {3} left, but the " \
       "operation needs {4}", \
       "{1} may have {2}, of which {3} is left, and this needs {4}") \
    X (180, USER_FILE_QUOTA, (TEXT, NUMBER), \
       "quota of user {1} exceeded: the limit is {2} files", \
       "{1} may have {2} files, and has them") \
    X (181, QUOTA_TOO_LARGE, (), "a quota cannot exceed 8 EiB", \
       "a quota is at most 8 EiB") \
    X (182, QUOTA_NOT_DIRECTORY, (), \
       "cannot set a quota on a path that is not a directory", \
       "only a directory has a quota") \
    X (183, STILL_COUNTING, (), \
       "the brokers are still calculating directory usage: try again later", \
       "the brokers still count what is there; try again in a while") \
    X (184, RATE_TOO_LOW, (), \
       "a read or write limit must be at least 1 KiB per second", FROZEN) \
    X (185, RATE_TOO_HIGH, (), "the rate limit is too large", FROZEN) \
    X (186, PRIORITY_INVALID, (), "the priority must be low, normal or high", FROZEN) \
    X (187, NO_LIMIT_SUBJECT, (), "no such user, group or program key", FROZEN) \
    X (188, LIMIT_ON_GATEWAY, (), \
       "cannot limit a gateway: limit the users and access keys for which it acts", \
       FROZEN) \
    /* Encryption. */ \
    X (189, ROTATION_CONFLICT, (), "another step of a key rotation came first", \
       FROZEN) \
    X (190, DIRKEY_MALFORMED, (), "the directory key is malformed", FROZEN) \
    X (191, MASTER_KEY_ROTATED, (), "the master key has just been rotated: try again", \
       FROZEN) \
    X (192, DIRKEY_PRESENT, (), "the directory already has an encryption key", FROZEN) \
    X (193, DIRKEY_NOT_EMPTY, (), \
       "only a new or empty directory can get a key: create one, and move the files " \
       "into it", FROZEN) \
    X (194, DIRKEY_ID_TAKEN, (), "another directory key has the same ID", FROZEN) \
    X (195, DIRKEY_REUSE_DENIED, (), \
       "only gateways and administrators can reuse a directory key", FROZEN) \
    X (196, DIRKEY_IMPORT_MANAGED, (), "only an end-to-end key can be imported", \
       FROZEN) \
    X (197, DIRKEY_DIVERGED, (), \
       "the encryption key was replaced independently in both clusters", FROZEN) \
    X (198, NOT_ENCRYPTED, (), "the path is not encrypted", FROZEN) \
    X (199, DIRKEY_INHERITED, (), \
       "the path has no key of its own: name the directory that was created with " \
       "--encrypt", FROZEN) \
    X (200, REKEY_RESTORED_COPY, (), \
       "this directory is a restored copy that shares its key with the original, so " \
       "only an administrator can replace the key here", FROZEN) \
    X (201, REKEY_CONFLICT, (), "another client has just replaced the key", FROZEN) \
    X (202, GENERATION_LIMIT, (NUMBER), \
       "a key can have at most {1} generations: move the files into a new encrypted " \
       "directory", FROZEN) \
    X (203, SHRED_ROOT, (), "cannot shred the key of the root directory", FROZEN) \
    X (204, DIRKEY_STEP_INVALID, (), "unknown operation on a directory key", FROZEN) \
    X (205, DIRKEY_SHREDDED, (), \
       "an administrator has shredded the encryption key of this directory, so its " \
       "content is permanently unreadable", FROZEN) \
    X (206, ACROSS_KEYS, (), \
       "the source and the destination are not under the same encryption key, so " \
       "the data must be copied", FROZEN) \
    X (207, KEY_INSIDE_VAULT, (), \
       "an end-to-end encrypted directory cannot contain a directory with another " \
       "key", FROZEN) \
    X (208, DIRKEY_CHANGED, (), \
       "the encryption key of the directory changed during the upload", FROZEN) \
    X (209, NO_DIRKEY, (), "no directory key has this ID", FROZEN) \
    X (210, DIRKEY_REPLACED, (), \
       "the encryption key of the directory was replaced during the upload", FROZEN) \
    X (211, SHRED_SHARED, (PATH), \
       "cannot shred the key, because it also encrypts {1}", NOT_FROZEN) \
    X (212, SHRED_PATH_CHANGED, (), \
       "cannot shred the key: the directory has just been replaced, or its path " \
       "contains a symbolic link", NOT_FROZEN) \
    X (213, CLIENT_LACKS_ENCRYPTION, (), \
       "the directory is encrypted, and this client does not support encryption: " \
       "upgrade it to dfs 0.3.0 or later", FROZEN) \
    /* History, snapshots and history locks. */ \
    X (214, VERSION_PRUNED, (NUMBER, NUMBER, TIME, TEXT), \
       "version {1} is no longer retained{2?; the oldest complete version is " \
       "{2}}{3? ({3})}{4?; the nearest snapshot is {4}}", \
       "version {1} is not kept any more{2?; the first that is whole there is " \
       "{2}}{3? ({3})}{4?; the nearest snapshot is {4}}") \
    X (215, ROOT_HISTORY, (), "the root directory has no version history of its own", \
       "the root has no history") \
    X (216, VERSION_IN_FUTURE, (NUMBER, NUMBER), \
       "version {1} does not exist yet: the latest version is {2}", \
       "version {1} is still to come: the last one is {2}") \
    X (217, ERASE_LOCKED, (DURATION), \
       "the history is locked: replaced and deleted files must be retained for {1} " \
       "(files that were moved here keep their own policy)", \
       "its past is locked: what was replaced or removed stays for {1}") \
    X (218, SHRED_LOCKED_POLICY, (TEXT, DURATION), \
       "cannot shred the key: policy {1} has a history lock of {2}", FROZEN) \
    X (219, SHRED_LOCKED_SNAPSHOT, (TEXT), \
       "cannot shred the key: snapshot {1} is locked", FROZEN) \
    X (220, SNAPSHOT_LOCKED, (DURATION), \
       "the snapshot is protected by a history lock for another {1}", \
       "it is locked for another {1}") \
    X (221, ASSIGN_SHORTER_LOCK, (), \
       "the history is locked: cannot assign a policy with a shorter history lock", \
       "its past is locked: it cannot come under a policy that locks for less") \
    X (222, ASSIGN_LESS_REDUNDANT, (), \
       "the history is locked, so the new policy must survive the failure of one " \
       "worker: give it at least two replicas", NOT_FROZEN) \
    X (223, REPLICAS_LOCKED_POLICY, (TEXT), \
       "policy {1} has locked history, which must survive the failure of one " \
       "worker: keep at least two replicas", NOT_FROZEN) \
    X (224, REPLICAS_LOCKED_SNAPSHOT, (TEXT), \
       "snapshot {1} is locked, and must survive the failure of one worker: keep at " \
       "least two replicas", NOT_FROZEN) \
    X (225, RETENTION_LOCKED, (), \
       "the history of the policy is locked: its retention cannot be shorter than " \
       "the lock", "its past is locked, and not kept for less") \
    X (226, LOCK_TOO_RECENT, (DURATION), \
       "the history lock cannot be shortened for another {1}", \
       "the lock can get shorter in {1}") \
    X (227, PRUNE_LIMIT_INVALID, (NUMBER, NUMBER), \
       "the record limit of a pruning step must be between {1} and {2}", \
       "a prune takes {1} to {2} records") \
    X (228, PRUNE_START_INVALID, (), \
       "the start position of the pruning step is too long", \
       "place in the past is too long") \
    X (229, VARIANT_RETENTION, (NUMBER), \
       "this policy inherits its retention, snapshot schedule and history lock from " \
       "policy {1}: change that policy instead", \
       "this policy has the history, snapshots and lock of policy {1}; change that " \
       "one") \
    X (230, RETENTION_BELOW_LOCK, (DURATION), \
       "the retention ({1}) must be at least as long as the history lock", \
       "history must last as long as the lock: it is {1}") \
    X (231, SNAPSHOT_NAME_INVALID, (TEXT), \
       "invalid snapshot name '{1.64}': use at most 64 letters, digits, '-', '_', " \
       "'.' and ':', and begin with a letter", \
       "'{1.64}': a snapshot's name begins with a letter, and has up to 64 letters, " \
       "digits and -_.:") \
    X (232, READER_LIMIT, (NUMBER), \
       "the cluster has reached the limit of {1} temporary snapshots for readers", \
       "{1} moments are kept for readers") \
    X (233, SNAPSHOT_NAME_TAKEN, (), "a snapshot with this name already exists", \
       "a snapshot with this name is there") \
    X (234, SNAPSHOT_LIMIT, (NUMBER), \
       "the cluster has reached the limit of {1} snapshots: remove one first", \
       "there are {1} snapshots, and no more are kept") \
    X (235, NO_SNAPSHOT, (), "no such snapshot", FROZEN) \
    /* Restores. Format level 2 has its own implementation. */ \
    X (236, RESTORE_FAILED, (PATH, CAUSE), "cannot restore {1.159}: {2}", \
       "cannot restore {1.159}: {2.300}") \
    X (237, RESTORE_FAILED_EARLIER, (), \
       "some entries cannot be restored: run the restore again to list them", \
       NOT_FROZEN) \
    X (238, RESTORE_BECOMES_PRIVATE, (), \
       "the directory becomes private, because its restored content was private", \
       "it becomes private, because its restored content was private") \
    X (239, RESTORE_IN_PROGRESS, (), "a restore is in progress", FROZEN) \
    X (240, RESTORE_PATH_EXISTS, (), \
       "the path exists; choose a point in time with --at " \
       "(see 'dfs-client history')", \
       "the path exists; name a point in time to restore it to") \
    X (241, RESTORE_OVER_ROOT, (), \
       "the root cannot be replaced by another file or directory", FROZEN) \
    X (242, RESTORE_PATH_CHANGED, (), \
       "the path changed during the restore; nothing was restored", FROZEN) \
    X (243, RESTORE_WAITS, (), "the restore waits for other work on the metadata", \
       FROZEN) \
    X (244, RESTORE_CANCELED, (), \
       "the restore was cancelled after a long pause; nothing was restored", FROZEN) \
    X (245, RESTORE_OF_OTHER, (), "the restore belongs to another client", FROZEN) \
    X (246, RESTORE_REMOTE_LINK, (), "the path is a remote link to another cluster", \
       "it leads to another cluster") \
    X (247, RESTORE_MIRROR, (TEXT), "the directory is a mirror of {1.200}", \
       "it is a mirror of {1.200}") \
    X (248, RESTORE_INCOMPLETE, (), \
       "some entries of the directory have expired or were erased", \
       NOT_FROZEN) \
    X (249, RESTORE_KEY_DENIED, (), \
       "only an administrator can restore a directory with its own managed key to " \
       "another path: restore its subdirectories inside it instead", FROZEN) \
    X (250, RESTORE_NEW_KEY, (), \
       "the directory now has an encryption key that its old content did not have: " \
       "restore to another path, and copy the files", FROZEN) \
    X (450, RESTORE_UNREADABLE, (), \
       "permission denied: you lack access to the source, so ask one of its users or " \
       "an administrator to restore it", NOT_FROZEN) \
    X (3150, RESTORE_EXPOSES, (), \
       "it is, or may be, in a place that fewer users can read: use --permissions " \
       "to bring it back nevertheless", NOT_FROZEN) \
    X (3151, RESTORE_PERMISSIONS, (NUMBER, NUMBER), \
       "the mode, ACL, owner or group of {1n} {1:entries|entry|entries} " \
       "{2:is not rolled back: use --permissions for that|is rolled back}", \
       NOT_FROZEN) \
    X (3152, RESTORE_NEEDS_OWNER, (), \
       "permission denied: only its owner or an administrator can roll back its " \
       "permissions", NOT_FROZEN) \
    X (3153, RESTORE_WITHOUT_SHARES, (), \
       "the copy gets no shares, because you do not manage its destination", \
       NOT_FROZEN) \
    X (3154, RESTORE_PRIVATE_COPY, (), \
       "permission denied: a copy of a private directory needs the manage " \
       "permission at its destination: restore it to a path inside itself instead", \
       NOT_FROZEN) \
    X (3155, RESTORE_KEY_MOVED, (), \
       "permission denied: the directory has its own managed key, and exists at " \
       "another path: move it back first, or ask an administrator", NOT_FROZEN) \
    X (3156, RESTORE_NEW_READER, (NUMBER), \
       "{1:a key or a link|another owner|another user} would get access " \
       "that it does not have now: restore a copy with --to, or let its owner use " \
       "--permissions", NOT_FROZEN) \
    X (251, RESTORE2_PATH_EXISTS, (), \
       "the path exists; choose a point in time with --at " \
       "(see 'dfs-client history')", \
       "is there; name a moment to go back to") \
    X (252, RESTORE2_OVER_ROOT, (), \
       "the root directory cannot be replaced: restore its entries by name", \
       "the root cannot be replaced: restore what was in it, by name") \
    X (253, RESTORE2_ENDED, (), "the restore has already ended", \
       "that restore has ended") \
    X (254, RESTORE2_OF_OTHER, (), \
       "the job is not a restore that this client started", \
       "no restore of this client") \
    X (255, RESTORE2_OTHER_TARGET, (), \
       "the restore was started with a different target path", \
       "that restore goes elsewhere") \
    /* Reclaim. */ \
    X (256, RECLAIM_ITEM_LIMIT, (), "too many chunks in one log entry", \
       "too many in one entry") \
    X (257, REPLICA_KEY_INVALID, (), "a replica key has an invalid length", \
       "not a copy key") \
    X (258, RECORD_LIMIT_INVALID, (), \
       "the record limit of the operation is out of range", \
       "too many or too few records") \
    X (259, PAUSE_TEXT_TOO_LONG, (), \
       "the reason for pausing reclaim is longer than 150 bytes", \
       "a reason of more than 150 bytes") \
    /* Errors that clients raise themselves, and that other code must tell apart. */ \
    X (260, VAULT_ON_GATEWAY, (), \
       "the directory is end-to-end encrypted, so a gateway cannot read or write its " \
       "content: use dfs-client or a mount on a machine that has the key", NOT_FROZEN) \
    X (261, VAULT_KEY_MISSING, (NUMBER), \
       "the directory is end-to-end encrypted, and {1:this machine does not have its " \
       "key|the key on this machine is outdated or wrong}: run 'dfs-client vault " \
       "export' on a machine that has the key, and then 'dfs-client vault import -' " \
       "here", NOT_FROZEN) \
    X (262, VAULT_ARCHIVE, (), \
       "the folder is end-to-end encrypted: download it with dfs-client on a machine " \
       "that has the key", NOT_FROZEN) \
    /* Mutes of health conditions. */ \
    X (263, MUTE_INVALID, (NUMBER, NUMBER), \
       "the code must be printable text of 1 to {1} bytes, and the object of 1 to " \
       "{2} bytes", NOT_FROZEN) \
    X (264, MUTE_TOO_LONG, (), "a mute can last at most one year", NOT_FROZEN) \
    X (265, NO_MUTE, (), "no such mute: see 'dfs-client admin health list'", \
       NOT_FROZEN) \
    X (266, TOO_MANY_MUTES, (NUMBER), \
       "the cluster already has {1} mutes: remove some with 'dfs-client admin " \
       "health unmute'", NOT_FROZEN) \
    /* Scheduled backups. */ \
    X (3600, BACKUP_REPORT_INVALID, (NUMBER), \
       "a backup report needs a known event, and printable texts of 1 to {1} bytes", \
       NOT_FROZEN) \
    X (3601, NO_SCHEDULED_BACKUP, (), "no such backup is scheduled", NOT_FROZEN) \
    X (3602, TOO_MANY_BACKUPS, (NUMBER), \
       "the cluster already has {1} scheduled backups", NOT_FROZEN) \
    X (3940, NO_DIRECTORY_SYNC, (), "no directory synchronization runs on that host", \
       NOT_FROZEN) \
    /* File servers. */ \
    X (3650, FILE_SERVER_NOT_MOUNTED, (), \
       "no such mount is connected: give HOST:MOUNTPOINT of exactly one running " \
       "mount with a key from 'key add --mount', and HOST as 'hostname' prints it", \
       NOT_FROZEN) \
    X (3840, NO_TARGET, (TEXT), \
       "there is no webhook {1.63}: an administrator must add it to the section " \
       "'webhooks' of cluster.cfg, and a gateway must run", NOT_FROZEN) \
    X (3841, TARGET_LIMIT, (NUMBER), \
       "the cluster already has the queues of {1} webhooks", NOT_FROZEN) \
    X (3651, NO_FILE_SERVER, (), \
       "no such file server: see 'dfs-client admin file-server list'", NOT_FROZEN) \
    X (3652, TOO_MANY_FILE_SERVERS, (NUMBER), \
       "the cluster already watches {1} mounts", NOT_FROZEN) \
    /* Public grants. */ \
    X (267, PUBLIC_SYMLINK, (), "public access does not follow symbolic links", \
       NOT_FROZEN) \
    X (268, PUBLIC_ROOT, (), "the root directory cannot be published", NOT_FROZEN) \
    X (3249, TOKEN_DENIED, (), \
       "a temporary credential cannot grant access or administer the cluster", \
       NOT_FROZEN) \
    X (3250, PUBLIC_ACL_DENIED, (), \
       "a public ACL needs an access key that may also read the object", NOT_FROZEN) \
    X (3251, DOWNLOAD_LINK_DENIED, (TEXT), \
       "an administrator has {1?restricted download links to {1}|forbidden download " \
       "links}: share the folder with a user instead", NOT_FROZEN) \
    X (3252, DOWNLOAD_LINK_LIFETIME, (DURATION), \
       "a download link can last for at most {1}", NOT_FROZEN) \
    X (3253, DOWNLOAD_LINK_EXTENDED, (), \
       "a download link cannot be extended: create a new one", NOT_FROZEN) \
    X (3270, LINK_OWNER_FIXED, (), \
       "a link cannot change its owner: revoke it, and create a new one", NOT_FROZEN) \
    X (3271, MOVE_REACHES_KEY, (NUMBER), \
       "another user's key or link would gain access, so you must be able to read " \
       "everything that moves{1?, and can move at most {1} entries at once}", \
       NOT_FROZEN) \
    X (3254, DOWNLOAD_LINK_LIMIT, (NUMBER), \
       "a file can have at most {1} download links: revoke one first", NOT_FROZEN) \
    X (3900, LINK_TARGET, (NUMBER), \
       "{1:a download link needs a regular file|this link needs a folder other than " \
       "the root}", NOT_FROZEN) \
    X (3901, UPLOAD_LINK_LIMITS, (NUMBER), \
       "an upload link needs a size limit, and a limit of 1 to {1} files", NOT_FROZEN) \
    X (3902, UPLOAD_LINK_FULL, (SIZE), \
       "this link {1?accepts only {1} more|has received its maximum number of files}", \
       NOT_FROZEN) \
    X (3903, UPLOAD_LINK_DENIED, (), \
       "an upload link needs the permission to add files to the folder", NOT_FROZEN) \
    /* Tracked buckets and object versions. */ \
    X (270, BUCKET_NESTED, (), \
       "a directory with versioning or rules cannot lie inside another", \
       NOT_FROZEN) \
    X (271, BUCKET_RESERVED, (), \
       "the root directory and /.dfs cannot have versioning or rules", \
       NOT_FROZEN) \
    X (272, VERSIONING_STAYS, (), \
       "versioning cannot be switched off once it was enabled; suspend it instead", \
       NOT_FROZEN) \
    X (273, BUCKET_LABELING, (), \
       "the existing files of the bucket are still being prepared for versioning", \
       NOT_FROZEN) \
    X (274, NAME_WITHOUT_KEY, (), \
       "in a bucket with versioning or rules, a path must map to an object " \
       "key of at most 1024 bytes; names that begin with %=, %+ or %~ are reserved", \
       NOT_FROZEN) \
    X (275, BUCKET_LINK, (), \
       "a bucket with versioning or rules cannot contain hard links", \
       NOT_FROZEN) \
    X (276, BUCKET_MOVE_TREE, (), \
       "a non-empty directory cannot move within, into or out of a bucket with " \
       "versioning or rules; copy it instead", NOT_FROZEN) \
    X (277, BUCKET_REMOVE_TREE, (), \
       "the tree overlaps a bucket with versioning or rules, so its names " \
       "must be removed one by one", NOT_FROZEN) \
    X (278, BUCKET_HAS_VERSIONS, (), \
       "the bucket still has versions or delete markers", NOT_FROZEN) \
    X (279, DIRECTORY_GUARDS_VERSIONS, (), \
       "the private flag, the modes or the encryption key of the directory still " \
       "protect versions of objects below it", NOT_FROZEN) \
    X (280, BUCKET_KEY_ROOT, (), \
       "a directory inside a bucket with versioning or rules cannot have " \
       "its own encryption key", NOT_FROZEN) \
    X (281, NO_VERSION, (), "no such version", NOT_FROZEN) \
    X (282, VERSION_EXISTS, (), "the key already has a version with this ID", \
       NOT_FROZEN) \
    X (283, VERSION_BLOCKED, (), \
       "the version cannot become current, because a symbolic link or special file " \
       "occupies its path", NOT_FROZEN) \
    X (284, IMPORT_UNVERSIONED, (), \
       "only a bucket with versioning accepts version IDs and delete markers", \
       NOT_FROZEN) \
    X (285, IMPORT_DENIED, (), "importing a version needs the manage permission", \
       NOT_FROZEN) \
    X (286, VERSION_READ_ONLY, (), "a noncurrent version cannot be changed", \
       NOT_FROZEN) \
    X (290, BUCKET_HAS_LINKS, (TEXT), \
       "the directory contains hard links{1? ({1})}, which versioning and " \
       "rules would turn into separate files: remove the links, or allow this with " \
       "'dfs-client bucket set --split-links'", NOT_FROZEN) \
    X (291, BUCKET_LINKS_UNKNOWN, (), \
       "the directory is too large to rule out hard links, which versioning and " \
       "rules would turn into separate files: allow this with 'dfs-client " \
       "bucket set --split-links'", NOT_FROZEN) \
    X (292, RESTORE_BUCKET_STAYS, (), \
       "a bucket with versioning or rules has taken this path since the " \
       "restore point, and stays unchanged", NOT_FROZEN) \
    X (293, RESTORE_GUARD_STAYS, (), \
       "the directory stays unchanged, because its private flag, its modes or its " \
       "encryption key protect the versions below it", NOT_FROZEN) \
    X (294, GATEWAY_LACKS_VERSIONS, (), \
       "the bucket has versioning, which this gateway does not support: upgrade the " \
       "gateway", NOT_FROZEN) \
    /* Object locks. */ \
    X (320, OBJECT_LOCK_DISABLED, (), "the bucket does not have object lock", \
       NOT_FROZEN) \
    X (321, VERSION_HELD, (), "the version is under a legal hold", NOT_FROZEN) \
    X (322, VERSION_RETAINED, (NUMBER, DURATION), \
       "the version is locked in {1:?|governance|compliance} mode for another {2}", \
       NOT_FROZEN) \
    X (323, RETENTION_DATE_PASSED, (), "the retain-until date must be in the future", \
       NOT_FROZEN) \
    X (324, BYPASS_DENIED, (), \
       "bypassing a lock in governance mode needs the manage permission", NOT_FROZEN) \
    X (325, HOLD_RELEASE_DENIED, (), \
       "releasing a legal hold needs the manage permission", NOT_FROZEN) \
    X (326, MARKER_LOCK, (), "a delete marker cannot be locked", NOT_FROZEN) \
    X (327, OBJECT_LOCK_STAYS, (), \
       "a bucket with object lock can neither switch it off nor suspend versioning", \
       NOT_FROZEN) \
    X (328, OBJECT_LOCK_UNVERSIONED, (), "object lock needs enabled versioning", \
       NOT_FROZEN) \
    X (329, LOCKED_BUCKET_MOVE, (), \
       "the directory is or contains a bucket with object lock, so it cannot move", \
       NOT_FROZEN) \
    X (330, SHRED_LOCKED_VERSIONS, (), \
       "the key cannot be shredded while it encrypts locked object versions", \
       NOT_FROZEN) \
    X (331, REPLICAS_LOCKED_VERSIONS, (TEXT), \
       "policy {1} has locked object versions, which must keep surviving the " \
       "failure of a worker", NOT_FROZEN) \
    X (332, ASSIGN_LOCKED_VERSION, (), \
       "the version is locked, and would not survive the failure of a worker under " \
       "that policy", NOT_FROZEN) \
    X (333, MERGE_LOCKED_VERSION, (), \
       "the version is locked, so its data cannot be rewritten", NOT_FROZEN) \
    X (334, RULES_PRIVATE, (), \
       "lifecycle rules need the write permission on every private directory in the " \
       "bucket", NOT_FROZEN) \
    X (335, REPLICAS_LOCKED_RECOUNT, (TEXT), \
       "a locked object version is still moving to another policy, and may depend on " \
       "policy {1}: try again later", NOT_FROZEN) \
    X (336, BUCKET_CHANGED, (), \
       "the settings of the bucket have changed since they were read", NOT_FROZEN) \
    X (337, PERMISSIONS_ENTER_BUCKET, (), \
       "the directory is shared or private, so giving it a new path in a bucket with " \
       "versioning needs the manage permission there", NOT_FROZEN) \
    X (3100, TRANSFER_PRIVATE, (), \
       "permission denied: the directory is or contains a private directory that you " \
       "may not change; ask its manager or an administrator", NOT_FROZEN) \
    X (3101, TRANSFER_MODES, (), \
       "permission denied: the directory is or contains the top of a tree with " \
       "enforced modes; ask its manager or an administrator", NOT_FROZEN) \
    X (3102, TRANSFER_SOURCE, (NUMBER), \
       "the destination has other permissions, so this needs the {1:read|write} " \
       "permission on the source", NOT_FROZEN) \
    X (3103, TRANSFER_SETTINGS, (NUMBER, NUMBER), \
       "the directory, or a current or deleted one in it, has {1:a private flag|" \
       "shares|public grants|enforced modes|a quota|bucket settings|an encryption " \
       "key|a key of another user}, so this needs the manage permission on the " \
       "{2:source|destination}: ask a manager, or copy the files instead", NOT_FROZEN) \
    X (338, ACL_INVALID, (), \
       "the ACL is malformed, or has more than 1024 entries", NOT_FROZEN) \
    X (339, ACL_WRONG_TYPE, (), \
       "only a directory can have a default ACL, and a symbolic link has no ACL", \
       NOT_FROZEN) \
    X (340, XATTR_PRIVILEGED, (), \
       "only an administrator or a mount key may change 'security.' and 'trusted.' " \
       "attributes", NOT_FROZEN) \
    X (341, MOUNT_LACKS_ACLS, (), \
       "the file has an ACL, which this program cannot enforce: install dfs 0.4.0 " \
       "or later on this machine", NOT_FROZEN) \
    X (342, ID_TAKEN, (NUMBER, NUMBER, TEXT), \
       "{1:U|G}ID {2n} is already mapped to {3}", NOT_FROZEN) \
    X (343, ID_INVALID, (), \
       "only a user can have a UID, and only a user or a group " \
       "can have a GID", NOT_FROZEN) \
    X (344, MODE_DENIES, (), "permission denied by a mode or an ACL", NOT_FROZEN) \
    X (345, MODE_NEEDS_OWNER, (), \
       "only the owner may change the mode or the ACL", NOT_FROZEN) \
    X (346, LEAVES_MODES, (), \
       "modes are enforced only at the source: copy the files instead", NOT_FROZEN) \
    X (347, MODES_TREE_LIMIT, (NUMBER), \
       "the modes of more than {1} entries cannot be checked in one step: remove the " \
       "subdirectories first, or ask an administrator", NOT_FROZEN) \
    X (349, RULES_MODES, (), \
       "lifecycle and notification rules ignore modes, so only an administrator may " \
       "set them where modes are enforced", NOT_FROZEN) \
    X (350, RESTORE_KEEPS_MOVED, (), \
       "it was moved here, and stays because its old place may be skipped", \
       NOT_FROZEN) \
    X (348, ROOT_MODES, (), \
       "modes can be enforced only in a directory below the root", NOT_FROZEN) \
    X (360, PASSWORD_WRONG, (), "the user name or the password is wrong", NOT_FROZEN) \
    X (361, INVITATION_LINK_INVALID, (), \
       "this invitation link is invalid, has expired or was already used: ask an " \
       "administrator for a new one", NOT_FROZEN) \
    X (362, NO_WEB_SESSION, (), "this session has already ended", NOT_FROZEN) \
    X (363, ACCOUNT_NOT_PERSON, (), \
       "a group, key, gateway or remote user cannot have a password", NOT_FROZEN) \
    X (3860, NAME_RULES, (TEXT, NUMBER), \
       "invalid name '{1.80}': use at most {2} bytes of UTF-8 with letters, digits, " \
       "composed accents, single spaces and the characters ._-'&()+, or an email " \
       "address, and begin with a letter or digit", NOT_FROZEN) \
    X (3861, NAME_FIXED, (TEXT), \
       "cannot rename {1}: it is a key, a gateway, a remote user, or a user from the " \
       "brokers' key directory", NOT_FROZEN) \
    X (3862, NO_EXTERNAL, (TEXT), "no external user or group is named {1.80}", \
       NOT_FROZEN) \
    X (3863, NOT_ADOPTABLE, (TEXT), \
       "{1} cannot become external: it is an administrator, a gateway, a remote " \
       "user, or a user from the brokers' key directory", NOT_FROZEN) \
    X (3864, LOCAL_NAME_TAKEN, (TEXT), "the name belongs to the local user or group {1}", \
       NOT_FROZEN) \
    X (3865, OTHER_KIND, (TEXT, NUMBER), "{1} already exists as a {2:user|group}", \
       NOT_FROZEN) \
    X (3866, EXTERNAL_ID_INVALID, (NUMBER), \
       "an external ID must be printable text of 1 to {1} bytes, without a backslash", \
       NOT_FROZEN) \
    X (3867, EXTERNAL_PASSWORD, (), \
       "an external user logs in through the organization's directory, and has no " \
       "password in dfs", NOT_FROZEN) \
    X (3869, ID_RESERVED, (NUMBER, NUMBER, TEXT), \
       "{1:U|G}ID {2n} is reserved, because it belonged to {3}: with 'dfs-client admin " \
       "id set --force', its next holder gets the files, ACL entries and old versions " \
       "that still have it", NOT_FROZEN) \
    X (3859, EXTERNAL_REMOVED, (TEXT), \
       "this external ID belonged to the removed user {1}: 'dfs-client admin user add " \
       "--external' creates the user again", NOT_FROZEN) \
    X (3868, NOT_EXTERNAL, (), \
       "only an active external user who is not an administrator can log in this way", \
       NOT_FROZEN) \
    X (364, ACCOUNT_MALFORMED, (), \
       "the password, invitation or session in the request is malformed", NOT_FROZEN) \
    /* Renames that a plain copy must not replace. These are never stored. */ \
    X (370, MOVE_LOSES, (NUMBER, TEXT), \
       "this move needs a copy, which would lose the {1:private flag and " \
       "permissions|enforced modes|owner|group|shares|public grants|quota|" \
       "encryption key|history lock|bucket settings|program and access keys|" \
       "link to another cluster|" \
       "settings below the overlong path} of {2?'{2}'|an entry}: " \
       "{1:create the destination with these settings, and move the files into it|" \
       "choose a destination that enforces modes, or copy and delete the files|" \
       "let the owner move it, or copy and delete it to become the owner|" \
       "set up the destination in the same way, and move the files into it}", \
       NOT_FROZEN) \
    X (371, MOVE_HAS_KEY_ROOT, (TEXT), \
       "this move needs a copy, which would lose the encryption key of " \
       "{1?'{1}'|an entry}: use 'dfs-client mv' of dfs 0.5 or later, which keeps it", \
       NOT_FROZEN) \
    X (372, MOVE_NEEDS_CLIENT, (NUMBER, TEXT), \
       "this move needs a copy, which would lose the {1:private flag|enforced modes|" \
       "owner|group|shares|public grants|quota} of {2?'{2}'|an entry}: use " \
       "'dfs-client mv' of dfs 0.5 or later, which keeps this setting", NOT_FROZEN) \
    X (373, MOVE_DROPS_POLICY, (TEXT), \
       "this move needs a copy, which would lose the policy of {1?'{1}'|an entry}: " \
       "use 'dfs-client mv' of dfs 0.5 or later, which keeps it", NOT_FROZEN) \
    X (374, MOVE_DROPS_KEY, (), \
       "this move needs a copy, which would lose the directory's encryption key: " \
       "to accept that, use 'dfs-client mv --allow-plaintext' of dfs 0.5 or later", \
       NOT_FROZEN) \
    X (375, MOVE_DROPS_KEY_AND_POLICY, (TEXT), \
       "this move needs a copy, which would lose the encryption key of the directory " \
       "and the policy of {1?'{1}'|an entry}: to give up the key, use " \
       "'dfs-client mv --allow-plaintext' of dfs 0.5 or later", NOT_FROZEN) \
    X (376, MOVE_CHECK_CONTINUES, (), \
       "the settings of the tree are still being checked", NOT_FROZEN) \
    X (3500, MOVE_BY_NAMES, (), "the tree must be moved name by name", NOT_FROZEN) \
    X (3501, MOVE_LEAVES_GUARD, (TEXT), \
       "{1?'{1}'|a directory} protects old versions, so an empty directory would " \
       "stay in its place: use 'dfs-client mv'", NOT_FROZEN) \
    X (3502, MOVE_UNFINISHED, (), \
       "an earlier move to this destination is unfinished: repeat it with " \
       "'dfs-client mv' of dfs 0.5 or later", NOT_FROZEN) \
    X (3503, MOVE_UNFINISHED_ABOVE, (), \
       "an earlier move to the directory of this destination is unfinished: repeat " \
       "it with 'dfs-client mv' of dfs 0.5 or later", NOT_FROZEN) \
    X (3504, MOVE_NOT_TWIN, (), \
       "the source or the destination was replaced, or got other permissions, during " \
       "the move: move the remaining files by name", NOT_FROZEN) \
    X (3505, MOVE_OBSTACLE, (NUMBER, TEXT), \
       "the tree must be moved name by name, but {2?'{2}'|a directory in it} " \
       "{1:may not be listed by you|exceeds its quota}", NOT_FROZEN) \
    X (3506, MOVE_WEAKENS_KEY, (NUMBER), \
       "the source is {1:|end-to-end }encrypted, but the destination is not", \
       NOT_FROZEN) \
    X (3507, MOVE_SPLITS_LINKS, (TEXT), \
       "{1?'{1}'|a file} has hard links, which a bucket with versioning or rules " \
       "cannot contain: use 'dfs-client mv' of dfs 0.5 or later, which makes each " \
       "name a separate file", NOT_FROZEN) \
    X (380, BUCKET_EXCHANGE, (), \
       "only regular files without hard links can be exchanged in a bucket with " \
       "versioning or rules", NOT_FROZEN) \
    X (6100, FILE_LOCKS_LOST, (), "the locks on this file were lost", NOT_FROZEN) \
    X (6110, ROLE_LOST, (), "this file server has lost its role", NOT_FROZEN) \
    X (6111, FILE_SAVED_AGAIN, (), \
       "the file was saved or deleted while this change was delayed", NOT_FROZEN)

/* Audit records. Their numbers start at 10001. */
#define REASON_AUDITS(X) \
    X (10001, AUDIT_REMOTE_USER, (TEXT, NUMBER), \
       "remote user {1} registered with {2} key{2:s||s}", \
       "{1} comes in by {2} key{2:s||s}") \
    X (10002, AUDIT_USER, (NUMBER, TEXT, NUMBER, NUMBER), \
       "admin user {1:?|add|invite|disable|enable|remove|?} {2}{3:| --admin}" \
       "{4:| --gateway}", FROZEN) \
    X (10003, AUDIT_USER_FORGET, (TEXT, NUMBER, NUMBER, TEXT), \
       "admin user revoke {1}{2:| --admin}{3:| --gateway}{4? {4}}", \
       "admin user forget {1}{2:| --admin}{3:| --gateway} {4?{4}|''}") \
    X (10004, AUDIT_USER_KEY, (TEXT), "key of user {1} registered", \
       "key of {1} entered") \
    X (10005, AUDIT_JOIN, (TEXT), "join from machine {1?{1}|?}", \
       "join from {1?{1}|?}") \
    X (10006, AUDIT_GROUP, (NUMBER, TEXT, TEXT), \
       "admin group {1:add|remove} {2}{3? {3}}", FROZEN) \
    X (10007, AUDIT_KEY_ADD, (TEXT, NUMBER, PATH, NUMBER, TEXT, NUMBER, NUMBER, TIME), \
       "key add {1}{2:| --s3} --dir {3}{4: --| --read| --add|}{5? --owner {5}}{6:| " \
       "--mount}{7:| --invite}{8? --expires {8:never|{8i}}}", FROZEN) \
    X (10036, AUDIT_KEY_ADD_MANAGE, (TEXT, NUMBER, PATH, TEXT, NUMBER, NUMBER, TIME), \
       "key add {1}{2:| --s3} --dir {3} --manage{4? --owner {4}}{5:| --mount}{6:| " \
       "--invite}{7? --expires {7:never|{7i}}}", NOT_FROZEN) \
    X (10008, AUDIT_KEY_SET, (TEXT, TEXT, TIME), \
       "key set {1}{2? --owner {2}}{3? --expires {3:never|{3i}}}", FROZEN) \
    X (10009, AUDIT_KEY_REMOVE, (TEXT, NUMBER), "key remove {1}{2:| --s3}", FROZEN) \
    X (13200, AUDIT_KEY_ADD_GRANTS, \
       (TEXT, NUMBER, TEXT, NUMBER, NUMBER, TIME, NUMBER, TEXT), \
       "key add {1}{2:| --s3}{3? --owner {3}}{4:| --mount}{5:| --invite}{6? " \
       "--expires {6:never|{6i}}} (grants: {7}){8}", NOT_FROZEN) \
    X (13290, AUDIT_KEY_SET_POLICY, (TEXT, NUMBER, TEXT), \
       "key set {1} --policy (grants: {2}){3}", NOT_FROZEN) \
    X (13201, AUDIT_MACHINE_KEYS, (TEXT, TEXT, NUMBER, TEXT), \
       "admin user revoke {1}{2? {2}} (revoked keys: {3}){4}", NOT_FROZEN) \
    X (13400, AUDIT_KEY_RENEW, (TEXT), "key renew {1}", NOT_FROZEN) \
    X (13410, AUDIT_CREDENTIALS_EXPORT, (NUMBER, TEXT), \
       "exported {1:all password hashes and keys|the secret of key {2}}", NOT_FROZEN) \
    X (13411, AUDIT_CREDENTIALS_IMPORT, (NUMBER, TEXT, TEXT), \
       "imported {1:public keys of|the password of|the group|the key} {2}{3? of {3}}", \
       NOT_FROZEN) \
    X (13401, AUDIT_HMAC, (NUMBER), "rotate-hmac to generation {1}", NOT_FROZEN) \
    X (10010, AUDIT_KEY_EXPIRED, (TEXT), "key {1} reached its expiry time", FROZEN) \
    X (10011, AUDIT_MIRROR_START, (NUMBER, PATH, TEXT, NUMBER, NUMBER, TEXT), \
       "directory {2}{3? {3}}{4:|| --add| --write| --manage|}{5:| --private} made a " \
       "mirror of {6}", \
       "{1:share|unshare} {2}{3? {3w}}{4:|| --add| --write| --manage|}" \
       "{5:| --private} comes from {6}") \
    X (10012, AUDIT_MIRROR_END, (NUMBER, PATH, TEXT, NUMBER, NUMBER), \
       "directory {2}{3? {3}}{4:|| --add| --write| --manage|}{5:| --private} is no " \
       "longer a mirror", \
       "{1:share|unshare} {2}{3? {3w}}{4:|| --add| --write| --manage|}" \
       "{5:| --private} is changed here") \
    X (10013, AUDIT_SHARE, (NUMBER, PATH, TEXT, NUMBER, NUMBER), \
       "{1:share|unshare} {2}{3? {3w}}{4:|| --add| --write| --manage|}" \
       "{5:| --private}", FROZEN) \
    X (10014, AUDIT_QUOTA, (TEXT, PATH, SIZE, NUMBER), \
       "quota {1?--owner {1}|{2}}{3? {3n}}{4? --files {4}}", FROZEN) \
    X (10015, AUDIT_LIMIT, (TEXT, NUMBER, NUMBER, NUMBER, NUMBER), \
       "admin limit {1}{2? --read {2:none|{2}}}{3? --write {3:none|{3}}}{4? --ops " \
       "{4:none|{4}}}{5? --priority {5:none|low|normal|high|none}}", FROZEN) \
    X (10016, AUDIT_ENCRYPT, (NUMBER, PATH), \
       "mkdir --encrypt {1:end-to-end|managed} {2}", FROZEN) \
    X (10017, AUDIT_REKEY, (PATH), "rekey {1}", FROZEN) \
    X (10018, AUDIT_SHRED, (PATH), "admin encryption shred {1}", FROZEN) \
    X (10019, AUDIT_MASTER_KEY, (NUMBER), "admin encryption: new master key {1x}", \
       FROZEN) \
    X (10020, AUDIT_NODE, (NUMBER, TEXT, NUMBER, NUMBER), \
       "{1:broker|worker} {2}{3:{4:| draining}| removed}", FROZEN) \
    X (10021, AUDIT_TOLERANCE, (TEXT, NUMBER), \
       "policy {1?{1}|?}: lower fault tolerance accepted for {2} replicas", FROZEN) \
    X (10022, AUDIT_POLICY, (TEXT, NUMBER), "policy {1?{1}|?}: {2} replicas", \
       "policy {1?{1}|?}: {2} copies") \
    X (10023, AUDIT_POLICY_REMOVE, (NUMBER, NUMBER), \
       "policy {1}: {2:?|removal started|removed|removal canceled}", \
       "policy {1}: step {2:0|1|2|3|{2s}} of its removal") \
    X (10024, AUDIT_RETENTION, (NUMBER), "policy {1}: history settings changed", \
       "policy {1}: how long its past stays") \
    X (10025, AUDIT_SNAPSHOT, (TEXT), "snapshot create {1}", FROZEN) \
    X (10026, AUDIT_SNAPSHOT_REMOVE, (TEXT), "snapshot remove {1}", FROZEN) \
    X (10027, AUDIT_ERASE, (PATH), "admin history prune {1}", FROZEN) \
    X (10028, AUDIT_RESTORE_PRIVATE, (), \
       "restore: made directories private, because their restored content was " \
       "private", "restore: made directories private for their private content") \
    X (13150, AUDIT_RESTORE_PERMISSIONS, (PATH), "restore --permissions {1}", \
       NOT_FROZEN) \
    X (10029, AUDIT_RECLAIM, (NUMBER), "reclaim {1:resumed|paused}", \
       "reclaim {1:resumed|held}") \
    X (10030, AUDIT_UPGRADE, (NUMBER), "admin upgrade to format level {1}", \
       "admin upgrade to level {1}") \
    X (10031, AUDIT_ASSIGN, (NUMBER, TEXT, PATH, NUMBER, PATH), \
       "policy {2?{2}|{1}} assigned to {3}{4? and {4} more, ending with {5}}", \
       NOT_FROZEN) \
    X (10032, AUDIT_RETENTION_VALUES, (NUMBER, TEXT, DURATION, DURATION), \
       "policy {2?{2}|{1}}: history of {3}, {4:without a lock|with a lock of {4}}", \
       NOT_FROZEN) \
    X (10060, AUDIT_SCHEDULE, (NUMBER, TEXT, DURATION, DURATION, TEXT), \
       "policy {2?{2}|{1}}: history of {3}, {4:without a lock|with a lock of {4}}, " \
       "scheduled snapshots: {5?{5}|none}", NOT_FROZEN) \
    X (10033, AUDIT_MUTE, (TEXT, TEXT, DURATION), \
       "admin health {3?mute|unmute} {1}{2? {2.300}}{3? --for {3}}", NOT_FROZEN) \
    X (13600, AUDIT_BACKUP_SCHEDULE, (NUMBER, TEXT), \
       "backup {1:unschedule|schedule} {2.300}", NOT_FROZEN) \
    X (13940, AUDIT_DIRECTORY_SYNC, (NUMBER, TEXT), \
       "admin directory {1:remove|setup} {2.300}", NOT_FROZEN) \
    X (13650, AUDIT_FILE_SERVER, (NUMBER, TEXT), \
       "file-server {1:add|remove} {2.300}", NOT_FROZEN) \
    X (10034, AUDIT_MAINTENANCE, (TEXT, DURATION), \
       "admin maintenance {2?start|end} {1}{2? --for {2}}", NOT_FROZEN) \
    X (13250, AUDIT_PUBLIC_ACL, (NUMBER, NUMBER, PATH, NUMBER, PATH), \
       "{2:public ACL removed from|ACL public-read set on|ACL public-read-write set " \
       "on} {3}{4? and {4} more, ending with {5}}", NOT_FROZEN) \
    X (13251, AUDIT_DOWNLOAD_LINK, (TEXT, PATH, TIME), \
       "{1} for {2} {3?created, until {3i}|revoked}", NOT_FROZEN) \
    X (13900, AUDIT_WEB_LINK, (TEXT, PATH, NUMBER, TIME, NUMBER, SIZE, NUMBER), \
       "{1} for {2} created as {3:a file|a folder|an upload} link, until {4i}" \
       "{5:|, with a password}{6?, for at most {6} in {7} files}", NOT_FROZEN) \
    X (13252, AUDIT_LINK_LIMITS, (NUMBER, TEXT, DURATION), \
       "admin links{1:| --forbid}{2? --allow {2}}{3? --max-lifetime {3}}", NOT_FROZEN) \
    X (10035, AUDIT_PUBLISH, (PATH, NUMBER), \
       "bucket policy of {1} {2:removed|set, with 1 public grant|set, with {2} public " \
       "grants}", NOT_FROZEN) \
    X (10040, AUDIT_BYPASS_DELETE, (PATH, TEXT), \
       "version {2} of {1} deleted, bypassing its lock", NOT_FROZEN) \
    X (10041, AUDIT_LOCK_WEAKENED, (PATH, TEXT, NUMBER, NUMBER), \
       "version {2} of {1}{3:|, lock bypassed}{4:|, legal hold released}", NOT_FROZEN) \
    X (10050, AUDIT_BUCKET, (PATH, NUMBER, NUMBER, NUMBER, NUMBER, NUMBER, NUMBER), \
       "bucket settings of {1}{2?, versioning {2:off|enabled|suspended}}" \
       "{3?, object lock{3:| in governance mode| in compliance mode}}" \
       "{4? for {4} days}{5? for {5} years}{6?, {6} lifecycle rule{6:s||s}}" \
       "{7:|, splitting hard links}", NOT_FROZEN) \
    X (13840, AUDIT_NOTIFICATIONS, (CAUSE, NUMBER), \
       "{1}, {2} notification rule{2:s||s}", NOT_FROZEN) \
    X (13841, AUDIT_TARGET_REMOVE, (TEXT), "admin webhook remove {1}", NOT_FROZEN) \
    X (10037, AUDIT_LINKS_SPLIT, (PATH, NUMBER), \
       "turned {2} hard link{2:s||s} in the bucket {1} into separate files", \
       NOT_FROZEN) \
    X (10042, AUDIT_ID_MAP, (TEXT, NUMBER, NUMBER), \
       "{1} has {2?UID {2n}|no UID} and {3?GID {3n}|no GID}", NOT_FROZEN) \
    X (10043, AUDIT_ENFORCE_MODES, (PATH, NUMBER), \
       "modes and ACLs are {2:no longer |}enforced in {1}", NOT_FROZEN) \
    X (10054, AUDIT_WEB_INVITE, (TEXT), "admin user invite --web {1}", NOT_FROZEN) \
    X (10051, AUDIT_WEB_LOGIN, (NUMBER, TEXT, TEXT), \
       "web login with {1:an invitation, which set the password,|a password|a link} " \
       "at {2}{3? from {3}}", NOT_FROZEN) \
    X (13860, AUDIT_EXTERNAL_LOGIN, (NUMBER, TEXT, TEXT), \
       "web login with {1:a directory password|single sign-on} at {2}{3? from {3}}", \
       NOT_FROZEN) \
    X (13861, AUDIT_RENAME, (TEXT, TEXT), "renamed '{1}' to '{2}'", NOT_FROZEN) \
    X (13862, AUDIT_EXTERNAL, (NUMBER, TEXT, TEXT, NUMBER), \
       "external {1:user|group} {3} is '{2}'{4:|, disabled}", NOT_FROZEN) \
    X (13863, AUDIT_LOCAL, (TEXT), "made '{1}' local", NOT_FROZEN) \
    X (10052, AUDIT_PASSWORD_CHANGE, (), "password changed", NOT_FROZEN) \
    X (10053, AUDIT_SESSION_END, (), "web session ended", NOT_FROZEN)

/* The causes of a pause of reclaim. Their numbers start at 20001. */
#define REASON_PAUSES(X) \
    X (20001, PAUSE_UNDO, (), "an administrator ran 'dfs-client admin reclaim pause'", \
       "undone by an operator") \
    X (20002, PAUSE_RESTORED, (), \
       "the metadata was restored from a backup or from one broker, so no file " \
       "refers to the chunks of later changes", \
       "names were restored from a backup: newer chunks have none") \
    X (20003, PAUSE_NEWER_REPLICAS, (TEXT, NUMBER), \
       "{1.40} has {2} replicas that are newer than the metadata", \
       "{1.40} has {2} copies from a later time") \
    X (20004, PAUSE_UNKNOWN_REPLICAS, (NUMBER, NUMBER, TEXT), \
       "{1} of {2} replicas on {3.40} are unknown to the metadata", \
       "{1} of {2} copies on {3.40} are unknown")
/* clang-format on */

#define REASON_TABLE(X) REASON_REFUSALS (X) REASON_AUDITS (X) REASON_PAUSES (X)

#endif
