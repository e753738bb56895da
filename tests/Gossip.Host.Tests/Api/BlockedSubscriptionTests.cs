using System.Net.Http.Headers;
using System.Text.Json;
using Gossip.Tests;

namespace Gossip.Host.Tests.Api;

/// <summary>An operator sees where a typed reader waits, and skips that one message.</summary>
[Slow]
public sealed class BlockedSubscriptionTests
{
    [Fact]
    [Row("G13")]
    public async Task The_API_names_the_unreadable_message_and_acknowledging_it_skips_it()
    {
        await using var rig = await ApiRig.StartAsync(new());
        using var deadline = new CancellationTokenSource(
            GossipProcess.Deadline, TimeProvider.System);
        var (http, stop) = (rig.Client(), deadline.Token);
        rig.Node.Messages.Add<Order>("order");
        await PostAsync("""{"item":"tea"}""");
        await PostAsync("""{"product":"tea","count":3}""");
        var first = rig.Node.SubscribeAsync<Order>("news", new() { Name = "w" }, stop)
            .FirstAsync(stop).AsTask();

        JsonElement blockedAt;
        while (JsonElement.Parse(await http.GetStringAsync("/subscriptions", stop))
                .GetProperty("subscriptions").EnumerateArray().ToArray() is not [var subscription]
            || !subscription.TryGetProperty("blockedAt", out blockedAt))
        {
            await Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System, stop);
        }

        Assert.Equal("1.0", blockedAt.GetString());
        var (_, list, _) = await InProcess.RunAsync(
            "subscription", "list", "--api", rig.Server.Address);
        Assert.Contains("waiting at unreadable message 1.0", list, StringComparison.Ordinal);

        using var skip = new StringContent("""{"position":"1.0","reader":"operator"}""");
        (await http.PutAsync("/topics/news/subscriptions/w", skip, stop)).EnsureSuccessStatusCode();
        Assert.Equal(new Order("tea", 3), (await first).Value);

        async Task PostAsync(string json)
        {
            using var body = new StringContent(
                json, MediaTypeHeaderValue.Parse("application/json;type=\"order\";charset=utf-8"));
            (await http.PostAsync("/topics/news/entries", body, stop)).EnsureSuccessStatusCode();
        }
    }

    private sealed record Order(string Product, int Count);
}
