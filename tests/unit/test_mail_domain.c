/* The name by which this machine sends e-mail. */
#include "orchestrator/status/notify/mail_domain.h"
#include "tests/harness/harness.h"

#include <stdlib.h>

static void assert_name(const char *host, const char *canonical, const char *mailname,
                        const char *wanted)
{
    char name[MAIL_DOMAIN_SIZE];
    mail_domain_choose(host, canonical, mailname, name);
    ck_assert_str_eq(name, wanted);
}

TEST(the_first_with_a_domain)
{
    assert_name("c1.example.org", "", "example.net", "c1.example.org");
    assert_name("c1", "c1.example.org", "example.net", "c1.example.org");
    assert_name("c1", "c1", "example.net", "example.net");
    assert_name("c1", "localhost.localdomain", "", "");
    assert_name("c1", "", "a b.example.net", "");
}
