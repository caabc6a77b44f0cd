/* Any bytes as the configuration of a Nagios, or as answers of Icinga 2 if they begin with a brace:
 * what comes out is a configuration that Ephor takes, with its receivers, too. For libFuzzer. */
#include "orchestrator/config/config.h"
#include "orchestrator/ctl/nagios/icinga.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void must_load(const struct buf *text)
{
    char path[64];
    struct conf *conf = NULL;
    struct conf_report report;
    int fd = memfd_create("conf", MFD_CLOEXEC);
    if (fd < 0 || write(fd, text->data, text->size) != (ssize_t)text->size)
        abort();
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    conf_report_init(&report);
    if (conf_load_flags(path, CONF_ELSEWHERE, &conf, &report) != ERR_OK) {
        fprintf(stderr, "%s%s", buf_string(&report.errors), text->data);
        abort();
    }
    conf_report_close(&report);
    conf_free(conf);
    close(fd);
}

/* Any name that a path may have. */
static const char *find_program(struct nagios *nagios, const char *program)
{
    const char *slash = strrchr(program, '/');
    const char *name = slash == NULL ? program : slash + 1;
    return name[0] == '\0' ? NULL : conf_arena_format(&nagios->arena, "/usr/bin/%s", name);
}

static void read_icinga(struct nagios *nagios, const uint8_t *data, size_t size)
{
    struct icinga icinga;
    struct errbuf e;
    struct buf text;
    buf_init(&text, ICINGA_ANSWER_MAX);
    buf_append(&text, data, size);
    icinga_init(&icinga, nagios);
    if (icinga_read(&icinga, buf_string(&text), text.size, &e) == ERR_OK)
        icinga_define(&icinga);
    icinga_close(&icinga);
    buf_close(&text);
}

/* The receivers stand behind "# ". */
static void enable_receivers(struct buf *text)
{
    char *begin = text->size == 0 ? NULL : strstr(text->data, "\n# receivers : {\n");
    char *end = begin == NULL ? NULL : strstr(begin, "\n# };\n");
    for (char *line = begin; end != NULL && line != NULL && line <= end;
         line = strchr(line + 1, '\n'))
        line[1] = ' ';
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct nagios nagios;
    struct buf text;
    nagios_init(&nagios);
    nagios.find_program = find_program;
    buf_init(&text, NAGIOS_OUTPUT_MAX);
    if (size > 0 && data[0] == '{')
        read_icinga(&nagios, data, size);
    else
        nagios_read(&nagios, "input", (const char *)data, size);
    nagios_write(&nagios, &text);
    if (!text.failed)
        must_load(&text);
    enable_receivers(&text);
    if (!text.failed)
        must_load(&text);
    buf_close(&text);
    nagios_close(&nagios);
    return 0;
}
