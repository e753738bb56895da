using System.Text;
using Gossip.Actors.Hosting;
using Gossip.AspNetCore.Tests.Embedded;
using Gossip.Host.Tests.Dashboard;
using Gossip.Mqtt;
using Gossip.Samples.Manual;
using Gossip.Tests;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using static Microsoft.Playwright.Assertions;

namespace Gossip.Host.Tests.Mqtt;

[Slow]
public sealed class MqttDashboardTests(Browser browser) : IClassFixture<Browser>
{
    [BrowserFact]
    public async Task An_application_with_the_guides_handler_shows_its_clients_and_refusals()
    {
        await using var application = await Application.StartAsync(
            AddServices, app => app.MapGossip("/gossip"));
        var address = application.App.Services.GetRequiredService<MqttListener>().Addresses[0];
        var command = new TaskCompletionSource<string>();
        using var stranger = new PlainMqttClient("stranger");
        using var pump = new PlainMqttClient("pump")
        {
            IsPersistent = true,
            OnMessage = payload => command.TrySetResult(Encoding.UTF8.GetString(payload)),
        };

        Assert.False(await stranger.TryConnectAsync(address));
        Assert.True(await pump.TryConnectAsync(address));
        await pump.SubscribeAsync("commands/pump-7");
        await pump.PublishAsync("sensors/pump-7/temperature", """{"degrees":20}"""u8);
        await pump.PublishAsync("sensors/pump-7/temperature", """{"degrees":95}"""u8);
        var page = await browser.OpenAsync($"{application.Address}/gossip/dashboard/");

        Assert.Equal("stop", await command.Task.WaitAsync(GossipProcess.Deadline));
        await Expect(page.Locator("#mqtt")).ToBeVisibleAsync();
        await Expect(page.Locator("#mqtt dl > div")).ToHaveTextAsync(
        [
            "topicmqtt", "connections1", "sessions on all nodes1", "subscriptions1",
            "clients catching up0", "messages received2", "messages sent1", "refusals1",
        ]);
        await Expect(page.Locator("#mqtt p")).ToContainTextAsync("bad credentials (1).");
    }

    private static void AddServices(IServiceCollection services)
    {
        services.AddGossip(Application.Options)
            .AddMessage<Temperature>("temperature").AcceptUntyped<Temperature>()
            .WithConsumerGroup<Thermostat, Temperature>("mqtt", "thermostats", new()
            {
                Filter = MqttNames.ToSelector("sensors/+/temperature"),
            });
        services.AddGossipMqtt(new MqttOptions
        {
            Listen = ["127.0.0.1:0"],
            Authenticate = (client, _) =>
                new(client.ClientId == "pump" ? new MqttAccess("a") : null),
        });
    }
}
