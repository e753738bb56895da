using Gossip.Actors.Hosting;
using Gossip.AspNetCore.Tests.Embedded;
using Gossip.Host.Tests.Dashboard;
using Gossip.Mqtt;
using Gossip.Tests;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using static Gossip.Host.Tests.Dashboard.PageSteps;
using static Microsoft.Playwright.Assertions;

namespace Gossip.Host.Tests.Mqtt;

[Slow]
public sealed class MqttClientsPageTests(Browser browser) : IClassFixture<Browser>
{
    private const string Markup = "<img src=x>/../&";

    [BrowserFact]
    public async Task An_operator_pages_searches_disconnects_and_deletes_in_an_application()
    {
        await using var application = await Application.StartAsync(
            AddServices, app => app.MapGossip("/gossip"));
        var address = application.App.Services.GetRequiredService<MqttListener>().Addresses[0];
        for (var number = 10; number < 35; number++)
        {
            using var asleep = new PlainMqttClient($"pump-{number}") { IsPersistent = true };
            Assert.True(await asleep.TryConnectAsync(address));
        }

        using var odd = new PlainMqttClient(Markup) { IsPersistent = true };
        Assert.True(await odd.TryConnectAsync(address));
        await odd.SubscribeAsync("commands/<b>");
        var page = await browser.OpenAsync($"{application.Address}/gossip/dashboard/");
        var (rows, status) = (page.Locator("#clients tbody tr"), page.Locator("#client .status"));

        await Expect(rows).ToHaveCountAsync(20);
        await Expect(page.Locator("#clients .summary")).ToHaveTextAsync("26 clients on all nodes");
        await page.Locator("#clients .next").ClickAsync();
        await Expect(rows).ToHaveCountAsync(6);
        await page.GetByLabel("Find a client").FillAsync("<IMG");
        await Expect(rows).ToHaveCountAsync(1);
        await ClickAsync(page, Markup);
        await Expect(page.Locator("#client dl")).ToContainTextAsync("commands/<b> (QoS 1)");

        await ClickAsync(page, "Disconnect…");
        await ClickAsync(page, "Disconnect");
        await Expect(status).ToHaveTextAsync("The client was disconnected.");
        await odd.Closed.WaitAsync(GossipProcess.Deadline);
        await Expect(rows).ToContainTextAsync("absent");

        await ClickAsync(page, "Delete session…");
        await ClickAsync(page, "Delete session");
        await Expect(status).ToHaveTextAsync("The session was deleted.");
        await Expect(page.Locator("#clients .status")).ToHaveTextAsync("No clients were found.");
    }

    private static void AddServices(IServiceCollection services)
    {
        services.AddGossip(Application.Options);
        services.AddGossipMqtt(
            new MqttOptions { Listen = ["127.0.0.1:0"], StartTimeout = TimeSpan.Zero });
    }
}
