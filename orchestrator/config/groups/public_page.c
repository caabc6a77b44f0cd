/* The group "public": its rules, and its part of the policy. */
#include "orchestrator/base/file.h"
#include "orchestrator/config/builder/build.h"
#include "orchestrator/config/rules/rules.h"

#include <string.h>

static const struct conf_value *entries_of(const struct conf_doc *doc)
{
    const struct conf_value *list =
        conf_value_child(conf_value_child(doc->root, "public"), "services");
    return list != NULL && conf_value_is_sequence(list) ? list : NULL;
}

/* NULL: it is missing or invalid, which was reported. */
static struct conf_value *text_of(const struct conf_value *entry, const char *name)
{
    struct conf_value *value = conf_value_child(entry, name);
    return value != NULL && !value->is_bad && value->kind == CONF_STRING ? value : NULL;
}

static void check_unique(struct conf_issues *issues, const struct conf_value *list,
                         const struct conf_value *entry, const char *name)
{
    struct conf_value *value = text_of(entry, name);
    for (const struct conf_value *e = list->first; value != NULL && e != entry; e = e->next) {
        const struct conf_value *earlier = text_of(e, name);
        if (earlier != NULL && strcmp(earlier->text, value->text) == 0) {
            conf_issue(issues, value, NULL, "'%.80s' is already on the public page", value->text);
            return;
        }
    }
}

void conf_rules_public(struct conf_issues *issues, struct conf_doc *doc)
{
    const struct conf_value *list = entries_of(doc);
    struct conf_value *listen =
        conf_value_child(conf_value_child(doc->root, "http"), "public_listen");
    if (listen != NULL && listen->count > 0 && (list == NULL || list->count == 0))
        conf_warn(issues, listen, "there is no public page: list services in public.services");
    if (list == NULL || list->is_bad)
        return;
    CONF_EACH_GROUP(entry, list)
    {
        struct conf_value *name = text_of(entry, "service");
        bool has_services =
            conf_doc_map(doc, "services") != NULL || conf_count(conf_doc_map(doc, "nodes")) == 0;
        if (name != NULL && conf_value_child(conf_doc_map(doc, "nodes"), name->text) == NULL)
            conf_refer(issues, name, conf_doc_map(doc, has_services ? "services" : "nodes"),
                       has_services ? "service" : "site or host");
        check_unique(issues, list, entry, "service");
        check_unique(issues, list, entry, "name");
    }
}

void conf_build_public(struct conf *conf, Ephor__Policy *policy)
{
    const struct conf_value *list = entries_of(&conf->doc);
    if (list == NULL || list->count == 0)
        return;
    struct conf_scope scope =
        conf_scope_of(&conf->doc, "public", conf_value_child(conf->doc.root, "public"));
    Ephor__PublicPage *page = conf_arena_take(&conf->arena, sizeof(*page));
    ephor__public_page__init(page);
    conf_build_fields(&scope, "public", page);
    page->services = conf_arena_take(&conf->arena, list->count * sizeof(page->services[0]));
    CONF_EACH_GROUP(entry, list)
    {
        Ephor__PublicService *service = conf_arena_take(&conf->arena, sizeof(*service));
        ephor__public_service__init(service);
        service->service = conf_borrow(conf_value_child(entry, "service")->text);
        service->name = conf_borrow(conf_value_child(entry, "name")->text);
        if (text_of(entry, "group") != NULL)
            service->group = conf_borrow(text_of(entry, "group")->text);
        page->services[page->n_services++] = service;
    }
    policy->public_page = page;
}

/* ---------------------------------------------------------------- the logo */

enum { LOGO_MAX = 64 << 10 };

/* The contents decide, so that a wrong path does not publish another file. */
static const char *find_image_type(const char *bytes)
{
    if (strncmp(bytes, "\x89PNG", 4) == 0)
        return "image/png";
    if (strncmp(bytes, "\xff\xd8\xff", 3) == 0)
        return "image/jpeg";
    bool is_xml = bytes[strspn(bytes, "\xef\xbb\xbf \t\r\n")] == '<';
    return is_xml && strstr(bytes, "<svg") != NULL ? "image/svg+xml" : NULL;
}

/* These are only warnings, because a missing picture must not keep a controller from starting. */
void conf_build_logo(struct conf *conf, struct conf_issues *issues)
{
    struct conf_value *value = text_of(conf_value_child(conf->doc.root, "http"), "public_logo");
    if (value == NULL || (conf->flags & CONF_ELSEWHERE) != 0)
        return;
    const char *path = conf_value_absolute(&conf->arena, value);
    static const struct file_kind kind = {.size_max = LOGO_MAX, .flags = FILE_BINARY};
    struct buf image;
    struct errbuf e;
    if (file_read(path, &kind, &image, &e) != ERR_OK) {
        conf_warn(issues, value, "the page has no logo: %s", e.text);
    } else if (find_image_type(image.data) == NULL) {
        conf_warn(issues, value, "%s is not an SVG, PNG or JPEG image; the page has no logo", path);
    } else {
        uint8_t *bytes = memcpy(conf_arena_take(&conf->arena, image.size), image.data, image.size);
        conf->local.logo = (struct conf_logo){find_image_type(image.data), bytes, image.size};
    }
    file_close(&image);
}
