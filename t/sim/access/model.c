/* SPDX-License-Identifier: MPL-2.0 */
/* Derives the access to current files. Each rule of the manual yields a set of
 * subjects, and an access is the intersection of these sets. */
#include "t/sim/access/model.h"

#include <string.h>

enum { R = 4, W = 2, X = 1, STICKY = 01000 };

/* --- places --- */

static unsigned last_successor (const state_t *s, unsigned dir)
{
    while (s->nodes[dir].successor)
        dir = s->nodes[dir].successor;
    return dir;
}

const node_t *model_dir (const state_t *s, unsigned dir)
{
    return &s->nodes[last_successor (s, dir)];
}

bool model_is_below (const state_t *s, unsigned inode, unsigned top)
{
    while (inode && (inode = last_successor (s, inode)) != top)
        inode = s->nodes[inode].parent;
    return inode != 0;
}

const name_t *model_find (const state_t *s, unsigned dir, const char *text)
{
    const size_t len = strcspn (text, "/");

    for (const name_t *name = s->names; name < s->names + s->n_names; name++)
        if (name->dir == dir && strncmp (name->text, text, len) == 0 &&
            !name->text[len])
            return name;
    return NULL;
}

unsigned model_deepest (const state_t *s, unsigned dir, const char *path)
{
    const name_t *name = model_find (s, dir, path);
    const char *slash = strchr (path, '/');

    if (!name || s->nodes[name->inode].kind != DIRECTORY)
        return dir;
    return slash ? model_deepest (s, name->inode, slash + 1) : name->inode;
}

/* --- modes and ACLs --- */

bool model_in_group (const state_t *s, unsigned person, uint32_t gid)
{
    const principal_t *all = s->principals;

    return gid != NO_ID &&
           (all[person].gid == gid ||
            (all[STAFF].gid == gid && all[STAFF].members & BIT (person)) ||
            (all[TEAM].gid == gid && all[TEAM].members & BIT (person)));
}

/* This is the algorithm of acl(5) for a user other than the owner. */
static bool mode_allows (const state_t *s, const node_t *node, unsigned person,
                         unsigned bits)
{
    const bool mask = (node->mode >> 3 & bits) == bits;
    const size_t n = node->mode & 070 ? node->n_acl : 0; /* as on Linux */
    const uint32_t gid =
        node->awaits_gid ? s->principals[node->owner].first_gid : node->gid;
    bool in_class = model_in_group (s, person, gid);

    for (size_t i = 0; i < n; i++) {
        const acl_entry_t *entry = &node->acl[i];
        const bool enough = (entry->bits & bits) == bits;

        if (entry->tag == TAG_USER && entry->id == s->principals[person].uid)
            return enough && mask;
        if (entry->tag & (TAG_GROUP | TAG_OWN_GROUP) &&
            model_in_group (s, person, entry->tag == TAG_GROUP ? entry->id : gid)) {
            if (enough)
                return mask;
            in_class = true;
        }
    }
    return in_class ? mask && n == 0 : (node->mode & bits) == bits;
}

set_t model_owners (const state_t *s, const node_t *node)
{
    set_t owners = s->family[ADMIN] | CALLERS;

    for (unsigned person = ANNA; person <= DAN; person++)
        if (node->uid == NO_ID ? node->owner == person
                               : node->uid == s->principals[person].uid)
            owners |= s->family[person];
    return owners;
}

set_t model_mode (const state_t *s, const node_t *node, unsigned bits)
{
    if (node->n_acl == 0 && (node->mode & node->mode >> 3 & bits) == bits)
        return ALL;
    set_t allowed =
        model_owners (s, node) | ((node->mode & bits) == bits ? BIT (PUBLIC) : 0);
    for (unsigned person = ANNA; person <= DAN; person++)
        if (mode_allows (s, node, person, bits))
            allowed |= s->family[person];
    return allowed;
}

static set_t mode_in (const state_t *s, const node_t *dir, const node_t *node,
                      unsigned bits)
{
    return dir->enforced ? model_mode (s, node, bits) : ALL;
}

/* --- shares and keys --- */

set_t model_callers (const state_t *s, set_t people)
{
    set_t callers = 0;

    EACH (caller, CALLERS)
        callers |= people & BIT (s->mapped[caller]) ? BIT (caller) : 0;
    return callers;
}

/* A folder link passes the modes below its folder also as one of the others. */
static set_t outsiders_in (const node_t *parent, const node_t *dir, const node_t *node,
                           unsigned bits)
{
    return dir->enforced && (node->mode & bits) != bits ? ~parent->browsers : ALL;
}

static set_t covered_by (const state_t *s, unsigned who)
{
    set_t covered = who ? 0 : BIT (GUEST);

    EACH (person, PEOPLE & (who ? BIT (who) | s->principals[who].members : ALL))
        covered |= s->family[person];
    return covered;
}

static void derive_directory (state_t *s, node_t *dir)
{
    static const settings_t none;
    const settings_t *own = dir->settings ? dir->settings : &none;
    node_t *parent = &s->nodes[last_successor (s, dir->parent)];

    if (dir->derived)
        return;
    dir->derived = true;
    derive_directory (s, parent);
    dir->enforced = own->enforces || parent->enforced;
    dir->enclosed = own->private || parent->enclosed;
    dir->enters =
        parent->enters & mode_in (s, dir, dir, X) & outsiders_in (parent, dir, dir, X);
    dir->browsers |= own->private ? 0 : parent->browsers;
    for (int can = CAN_READ; can < PERMISSIONS; can++)
        dir->holds[can] = s->family[ADMIN] | (own->private ? 0 : parent->holds[can]);
    for (unsigned who = 0; dir->settings && who < MOUNT; who++)
        for (int can = CAN_READ; can <= own->shares[who]; can++)
            dir->holds[can] |= covered_by (s, who);
    for (int verb = 0; verb < VERBS; verb++)
        dir->verbs[verb] |= parent->verbs[verb];
}

static void place_grant (state_t *s, unsigned key, const struct grant *grant)
{
    const unsigned top = last_successor (s, grant->dir);
    const unsigned dir = grant->prefix ? model_deepest (s, top, grant->prefix) : top;

    if ((!grant->prefix || dir != top) && grant->s3 && grant->verbs & BIT (DELETES))
        s->nodes[dir].removers |= BIT (key);
    if (!grant->prefix || dir != top)
        EACH (verb, grant->verbs)
            s->nodes[dir].verbs[verb] |= BIT (key) | (key == MOUNT ? CALLERS : 0);
}

set_t model_holders (const state_t *s, const node_t *dir, enum permission permission)
{
    const set_t holders = dir->holds[permission] & s->active;
    const bool guests = !dir->enclosed || holders & BIT (GUEST);

    return holders |
           (dir->enforced ? model_callers (s, (holders & PEOPLE) | guests) : CALLERS);
}

/* Returns the subjects for whom NODE is their own, and less than a day old. */
static set_t recent_authors (const state_t *s, const node_t *node)
{
    const set_t caller = model_callers (s, BIT (node->owner) & PEOPLE);
    const bool own_key =
        node->writer == MOUNT || s->principals[node->writer].owner == node->owner;

    return s->time - node->born >= 24 * HOUR
               ? 0
               : BIT (node->owner) | caller |
                     (own_key ? BIT (node->writer) & ~PEOPLE : 0);
}

/* Returns the subjects that may change or delete NODE in DIR, apart from modes. */
static set_t writers (const state_t *s, const node_t *dir, const node_t *node,
                      enum key_verb verb)
{
    const set_t adds = dir->verbs[CREATES] & (node == dir ? ALL : dir->verbs[LISTS]);
    const set_t writes = dir->verbs[verb] & (node == dir ? dir->verbs[GETS] : ALL);

    return (model_holders (s, dir, CAN_WRITE) & writes) |
           (model_holders (s, dir, CAN_ADD) & (adds | writes) &
            recent_authors (s, node));
}

/* Returns the subjects that may take the protected directories in TOP off their paths.
 */
static set_t tree_removers (const state_t *s, unsigned top, const node_t *parent)
{
    set_t allowed = ALL;

    for (unsigned i = ROOT; i < s->n_nodes; i++) {
        const node_t *dir = &s->nodes[i];

        if (!dir->settings || !dir->exists || !model_is_below (s, i, top))
            continue;
        if (dir->settings->private)
            allowed &= model_holders (s, dir, CAN_WRITE) & dir->verbs[LISTS] &
                       dir->verbs[CREATES] & dir->verbs[CHANGES] & dir->verbs[DELETES];
        if (dir->settings->enforces && !parent->enforced)
            allowed &= s->family[ADMIN] | CALLERS |
                       (model_holders (s, dir, CAN_MANAGE) & dir->verbs[MANAGES]);
    }
    return allowed;
}

/* --- links and the public --- */

static set_t links_to (const state_t *s, const name_t *name)
{
    const bool closed =
        model_dir (s, name->dir)->enforced && !(s->nodes[name->inode].mode & R);
    set_t links = 0;

    EACH (key, s->subjects & ~(BIT (MOUNT) - 1)) {
        const principal_t *link = &s->principals[key];
        if (link->file == name->inode && link->grants[0].dir == name->dir &&
            s->linkers & BIT (link->owner) && !(link->foreign && closed))
            links |= BIT (key);
    }
    return links;
}

static const name_t *name_of (const state_t *s, unsigned dir)
{
    return model_find (s, s->nodes[dir].parent, s->nodes[dir].name);
}

/* Returns the authors of the public grants that allow VERB on NAME. */
static set_t publishers (const state_t *s, const name_t *name, enum public_verb verb)
{
    const node_t *node = &s->nodes[name->inode];
    set_t authors = 0, nearer = 0; /* only the nearest policy of an author counts */

    for (unsigned at = node->kind == DIRECTORY ? name->inode : name->dir; at > ROOT;
         at = s->nodes[at].parent) {
        const settings_t *own = s->nodes[at].settings;
        const struct public_acl *acl =
            verb == ANYONE_GETS ? &node->public : &s->nodes[at].public;

        if (acl->key && acl->bucket == at &&
            (acl->writes || verb & (ANYONE_GETS | ANYONE_LISTS)) &&
            strcmp (acl->path, (verb == ANYONE_GETS ? name : name_of (s, at))->path) ==
                0)
            authors |= BIT (acl->key);
        if (own && own->public_verbs & verb && !(nearer & BIT (own->publisher))) {
            const name_t *top = own->public_prefix
                                    ? model_find (s, at, own->public_prefix)
                                    : name_of (s, at);
            if (top &&
                model_is_below (s, node->kind == DIRECTORY ? name->inode : name->dir,
                                top->inode))
                authors |= BIT (own->publisher);
        }
        nearer |= own ? BIT (own->publisher) : 0;
        if (own && own->private)
            break;
    }
    return authors;
}

/* --- names --- */

/* Returns the subjects that may delete another user's file in the directory NAME. */
static set_t content_removers (const state_t *s, const name_t *name)
{
    const node_t *dir = &s->nodes[name->inode];
    const set_t passes = dir->enters & mode_in (s, dir, dir, W | X);
    const set_t writes =
        model_holders (s, dir, CAN_WRITE) & dir->verbs[DELETES] & passes;

    return writes |
           (publishers (s, name, ANYONE_DELETES) & writes ? BIT (PUBLIC) & passes : 0);
}

static void derive_name (state_t *s, name_t *name)
{
    static const unsigned public_verbs[2][ACTIONS] = {
        {ANYONE_GETS, 0, ANYONE_PUTS, ANYONE_DELETES}, {ANYONE_LISTS, ANYONE_PUTS}};
    node_t *node = &s->nodes[name->inode];
    const bool is_dir = node->kind == DIRECTORY;
    const node_t *parent = model_dir (s, name->dir),
                 *dir = is_dir ? model_dir (s, name->inode) : parent;
    const set_t sticky = parent->enforced && parent->mode & STICKY
                             ? model_owners (s, parent) | model_owners (s, node)
                             : ALL;
    const set_t modes[ACTIONS] = {
        [READ] = dir->enters & mode_in (s, dir, node, R) &
                 outsiders_in (parent, dir, node, R),
        [ADD] = is_dir ? mode_in (s, dir, node, W | X) : 0,
        [CHANGE] = mode_in (s, dir, node, W),
        [REMOVE] = mode_in (s, parent, parent, W | X) & sticky,
        [MANAGE] = ALL,
    };
    set_t *shared = name->shared;

    shared[READ] =
        model_holders (s, dir, CAN_READ) &
        ((is_dir ? dir->verbs[LISTS] : dir->verbs[GETS] | links_to (s, name)) |
         (node->kind == SYMLINK ? 0 : dir->browsers));
    shared[ADD] = model_holders (s, dir, CAN_ADD) &
                  (is_dir ? dir->verbs[CREATES] | dir->senders : 0);
    shared[CHANGE] = writers (s, dir, node, CHANGES);
    node_t checked = *parent;
    checked.enforced |= dir->enforced; /* a mount checks its caller here too */
    checked.verbs[DELETES] |= node->removers;
    shared[REMOVE] = name->dir ? writers (s, &checked, node, DELETES) : 0;
    shared[MANAGE] = model_holders (s, dir, CAN_MANAGE) & dir->verbs[MANAGES];
    for (int action = 0; action < ACTIONS; action++) {
        const set_t passes = modes[action] & parent->enters;
        const unsigned verb = name->path ? public_verbs[is_dir][action] : 0;

        /* The one-day rule of a key does not extend to its public ACL. */
        const set_t authors =
            action < CHANGE
                ? ALL
                : PEOPLE | (dir->holds[CAN_WRITE] &
                            dir->verbs[action == CHANGE ? CHANGES : DELETES]);

        if (verb && publishers (s, name, verb) & authors & shared[action] & passes)
            shared[action] |= BIT (PUBLIC);
        name->may[action] = shared[action] & passes;
        node->may[action] |= name->may[action];
        node->shared[action] |= shared[action];
    }
    if (is_dir && name->path) {
        name->may[REMOVE] &= tree_removers (s, name->inode, parent);
        node->empties = content_removers (s, name);
    }
    node->sets_mode |=
        name->may[CHANGE] & (dir->enforced ? model_owners (s, node) : ALL);
    node->keeps |= model_holders (s, dir, CAN_READ) & modes[READ];
}

/* Returns the keys with a prefix that covers VERSION, even without its directory. */
static set_t prefix_listers (const state_t *s, const node_t *version)
{
    set_t keys = 0;

    EACH (key, s->subjects & ~(BIT (MOUNT) - 1))
        for (int i = 0; i < GRANTS_MAX; i++) {
            const struct grant *grant = &s->principals[key].grants[i];
            if (!grant->prefix || !(grant->verbs & BIT (LISTS)))
                continue;
            const unsigned top = last_successor (s, grant->dir);
            const char *rest = version->name, *slash;
            unsigned dir = version->parent;

            while (dir != top && (slash = strchr (rest, '/')) &&
                   model_find (s, dir, rest)) {
                dir = model_find (s, dir, rest)->inode;
                rest = slash + 1;
            }
            if (dir == top &&
                strncmp (rest, grant->prefix, strlen (grant->prefix)) == 0)
                keys |= BIT (key);
        }
    return keys;
}

/* A noncurrent version lies in the deepest existing directory of its key. */
static void derive_version (const state_t *s, node_t *node)
{
    const node_t *dir = &s->nodes[model_deepest (s, node->parent, node->name)];

    node->shared[READ] = model_holders (s, dir, CAN_READ) &
                         (dir->verbs[LISTS] | prefix_listers (s, node));
    node->may[READ] = node->shared[READ] & dir->enters & mode_in (s, dir, dir, R) &
                      (dir->enforced ? model_owners (s, node) : ALL);
}

void model_derive (state_t *s)
{
    s->active = BIT (GUEST);
    EACH (id, s->subjects & ~(BIT (ADMIN) - 1)) {
        const principal_t *self = &s->principals[id];
        const unsigned person = self->owner ? self->owner : id;

        s->family[person] |= BIT (id);
        s->active |= self->active && s->principals[person].active ? BIT (id) : 0;
        for (int i = 0; i < GRANTS_MAX; i++)
            place_grant (s, id, &self->grants[i]);
        node_t *folder = &s->nodes[self->folder]; /* a link follows no successor */
        if (self->folder && s->linkers & BIT (person))
            *(self->uploads ? &folder->senders : &folder->browsers) |= BIT (id);
    }
    s->nodes[0] = (node_t){.derived = true, .enters = ALL};
    for (int verb = 0; verb < VERBS; verb++)
        s->nodes[ROOT].verbs[verb] |= PEOPLE;
    for (unsigned i = ROOT; i < s->n_nodes; i++)
        if (s->nodes[i].kind == DIRECTORY)
            derive_directory (s, &s->nodes[i]);
    for (unsigned i = 0; i < s->n_names; i++)
        derive_name (s, &s->names[i]);
    for (unsigned i = ROOT; i < s->n_nodes; i++) {
        node_t *node = &s->nodes[i];

        if (node->kind == VERSION && node->exists)
            derive_version (s, node);
        else if (node->kind != VERSION && node->kind != ABSENT && !node->exists)
            derive_name (s, &(name_t){.dir = node->parent, .inode = i});
    }
}
