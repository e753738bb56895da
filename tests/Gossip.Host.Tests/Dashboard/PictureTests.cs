using Gossip.Host.Server;
using Gossip.TestKit;
using Gossip.Tests;
using Microsoft.Extensions.Logging.Abstractions;
using static Microsoft.Playwright.Assertions;

namespace Gossip.Host.Tests.Dashboard;

[Slow]
[Row("G45")]
public sealed class PictureTests(Browser browser) : IClassFixture<Browser>
{
    private const string AllNamesFit = """
        stage => [...stage.querySelectorAll('text')].every(text =>
          text.getBoundingClientRect().right <= stage.getBoundingClientRect().right)
        """;

    [BrowserFact]
    public async Task A_name_with_wide_letters_is_not_cut_off()
    {
        await using var cluster = await TestCluster.StartAsync(2, options: new()
        {
            ConfigureNode = (i, node) => node with { NodeName = $"WWW-MMMM-WWWW-{i}" },
        });
        await using var api = await ApiServer.StartAsync(
            cluster[0].Node, new(new(), "127.0.0.1:0"), NullLoggerFactory.Instance,
            TimeProvider.System, default);
        var page = await browser.OpenAsync(api.Address);

        await Expect(page.Locator("#network [aria-label^=WWW]")).ToHaveCountAsync(2);

        Assert.True(await page.Locator("#network .stage").EvaluateAsync<bool>(AllNamesFit));
    }
}
