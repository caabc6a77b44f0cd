/* Any bytes as a template, and as what services say: templates end, those that ship always make
 * JSON, and e-mails have the headers that they should have, in lines that are not too long. */
#include "orchestrator/base/text.h"
#include "orchestrator/status/notify/mail_message.h"
#include "orchestrator/status/notify/nagios_macros.h"
#include "orchestrator/status/notify/notice_template.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { TEXT_MAX = 4096, HEADER_LINE_MAX = 300 /* a word cannot be folded */ };

static void check_mail(const struct notice *notice)
{
    static const char *const known[] = {
        "From: ",       "To: ",          "Subject: ",    "Date: ",
        "Message-ID: ", "In-Reply-To: ", "References: ", "Auto-Submitted",
        "Importance: ", "MIME-Version",  "Content-T",    " "};
    char address[] = "a@example.org", *to[] = {address};
    bool is_header = true;
    struct buf out;
    buf_init(&out, 1 << 20);
    mail_write(notice, address, address, to, 1, &out);
    for (const char *line = buf_string(&out); *line != '\0';) {
        size_t length = strcspn(line, "\r\n"), i = 0;
        while (is_header && length > 0 && i < 12 && !text_starts_with(line, known[i]))
            i++;
        is_header = is_header && length > 0;
        if (i == 12 || length > (is_header ? HEADER_LINE_MAX : 78) ||
            strncmp(line + length, "\r\n", 2) != 0)
            abort();
        line += length + 2;
    }
    buf_close(&out);
}

static void fill(const struct template *template, const struct notice *notice, bool is_ours)
{
    struct errbuf e = {.text = ""};
    struct buf out;
    buf_init(&out, FILLED_MAX);
    int err = notice_template_fill(template, notice, "token=x\nchat_id=1\ntopic=y\n", &out, &e);
    if ((err == ERR_OK) != (e.text[0] == '\0') || (is_ours && err != ERR_OK))
        abort();
    buf_close(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const ours[] = {"mattermost", "ntfy",     "pagerduty", "slack",
                                       "teams",      "telegram", "discord"};
    struct notice_item items[3] = {{.state = STATE_CRITICAL}, {.state = STATE_OK}};
    struct notice notice = {.items = items, .item_total = 7, .wall_ms = 1};
    Ephor__Receiver receiver = EPHOR__RECEIVER__INIT;
    char text[TEXT_MAX] = "";
    struct buf word;
    memcpy(text, data, size < TEXT_MAX ? size : TEXT_MAX - 1);
    notice.kind = (enum notice_kind)(size % NOTICE_KINDS);
    notice.item_count = (uint32_t)(size / NOTICE_KINDS % 4);
    for (int i = 0; i < 3; i++) {
        text_copy(items[i].object, sizeof(items[i].object), text + strlen(text) / 2);
        text_copy(items[i].text, sizeof(items[i].text), text);
        text_copy(items[i].advice, sizeof(items[i].advice), text + strlen(text) / 3);
    }
    text_copy(notice.cluster, sizeof(notice.cluster), text);
    text_copy(notice.incident, sizeof(notice.incident), text);
    for (size_t i = 0; i < sizeof(ours) / sizeof(ours[0]); i++)
        fill(&(struct template){notice_template_shipped(ours[i]), true}, &notice, true);
    fill(&(struct template){text, size % 2 == 0}, &notice, false);
    check_mail(&notice);
    buf_init(&word, TEXT_MAX);
    nagios_expand(&receiver, &notice, text, &word, NULL);
    buf_close(&word);
    return 0;
}
