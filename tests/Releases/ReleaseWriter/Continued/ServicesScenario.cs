using System.Diagnostics;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Mqtt;
using static Gossip.Tests.Releases.ReleaseServices;
using static Gossip.Tests.Releases.ReleaseServiceSeats;

namespace Gossip.Tests.Releases;

/// <summary>Writes the seats of <see cref="ReleaseServices"/>, and kills the process.</summary>
internal sealed class ServicesScenario(string database)
{
    // Sessions and message ids must still be recent when a test reads them.
    private readonly ReleaseServices _services = new(database, new(TimeSpan.FromHours(-1)))
    {
        Listen = HubScenario.Listen,
    };

    private readonly List<GossipNode> _running = [];

    public async Task WriteAndDieAsync()
    {
        var vacantShop = await StartAsync(Shop);
        var shop = await StartAsync(Shop);
        var vacantBilling = await StartAsync(Billing);
        for (var number = 1; number <= 10; number++)
        {
            // The groups get each order before retention deletes it.
            await PublishAsync(vacantShop, $"order {number}".PadRight(OrderLength));
            await HandleOrdersAsync(shop);
            if (number < 10)
            {
                await HandleOrdersAsync(vacantBilling);
            }
        }

        await WaitForRetentionAsync(vacantShop, first: 8);
        await WaitForRetentionAsync(shop, first: 8);
        await WaitForRetentionAsync(vacantBilling, first: 5);

        // This seat never has the first orders, so its positions differ from those of the others.
        var billing = await StartAsync(Billing);
        await WaitForRetentionAsync(billing, first: 5);
        await AcknowledgeAsync(vacantShop, order: 8);
        await AcknowledgeAsync(shop, order: 9);
        await AcknowledgeAsync(vacantBilling, order: 5);
        await AcknowledgeAsync(billing, order: 6);
        await WriteRemindersAsync(vacantShop);
        await WriteRemindersAsync(billing);

        var listener = await ReleaseMqtt.StartAsync(shop, _services.Clock);
        await using (var stopping = await ReleaseMqtt.StartAsync(vacantShop, _services.Clock))
        {
            await WriteSessionAsync(stopping, "of-vacant-seat");
            await WriteSessionAsync(listener, "of-held-seat");
            await PublishToSessionsAsync(stopping, "in both seats");
        }

        foreach (var node in new[] { vacantShop, vacantBilling })
        {
            await node.DisposeAsync();
            _running.Remove(node);
        }

        // Only the held seats have these, and their actors have no snapshot of them.
        await PublishToSessionsAsync(listener, "only in the held seat");
        await PublishAsync(shop, "order 11");
        await PublishAsync(shop, LastOrder);
        Process.GetCurrentProcess().Kill();
    }

    private static Task WaitForRetentionAsync(GossipNode node, int first) => ReleaseHub.UntilAsync(
        $"order {first} is the first one",
        async () => (await node.SubscribeAsync<string>(Orders).FirstAsync()).Value.TrimEnd()
            == $"order {first}");

    private static async Task AcknowledgeAsync(GossipNode node, int order)
    {
        var read = await node.SubscribeAsync<string>(Orders, new() { Name = Printer })
            .FirstAsync(message => message.Value.TrimEnd() == $"order {order}");
        await read.AcknowledgeAsync();
    }

    /// <summary>The tests run an hour later, when only the first two would be due.</summary>
    private static async Task WriteRemindersAsync(GossipNode node)
    {
        var topic = RemindersOf(node.Options.ApplicationName!);
        foreach (var (id, minutes) in new[] { ("canceled", 20), ("due", 30), ("later", 600) })
        {
            await node.PublishAsync(
                topic, id, new() { Delay = TimeSpan.FromMinutes(minutes), MessageId = id });
        }

        await node.CancelDelayedAsync(topic, "canceled");
    }

    private static async Task WriteSessionAsync(MqttListener listener, string id)
    {
        using var client = await ReleaseMqttClient.ConnectAsync(listener.Addresses[0], id);
        await client.SubscribeAsync("config/+/price");
        await client.DisconnectAsync();

        // The listener counts a connection until it has saved its session.
        await ReleaseHub.UntilAsync(
            "the session is saved", () => listener.Status().Connections == 0);
    }

    private static async Task PublishToSessionsAsync(MqttListener listener, string text)
    {
        using var client = await ReleaseMqttClient.ConnectAsync(
            listener.Addresses[0], "publisher", options => options.WithSessionExpiryInterval(0));
        await client.PublishAsync("config/tea/price", text, message => message.WithRetainFlag());
        await client.DisconnectAsync();
    }

    /// <summary>The actor of each seat stores an event with the seat's number.</summary>
    private async Task<GossipNode> StartAsync(string application)
    {
        var node = await _services.StartAsync(application);
        _running.Add(node);
        var (actor, state) = await AttachAsync(node);
        actor.Tell(new Bonus(_running.Count));
        await ReleaseHub.UntilAsync(
            "the event is stored", () => state().Contains($"Bonus = {_running.Count}"));
        return node;
    }

    private async Task PublishAsync(GossipNode author, string order)
    {
        await author.PublishAsync(Orders, order);
        foreach (var node in _running)
        {
            await ReleaseHub.ReadUntilAsync(node, Orders, order);
            await WaitForActorAsync(node);
        }
    }
}
