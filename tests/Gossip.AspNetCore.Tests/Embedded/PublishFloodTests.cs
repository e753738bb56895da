using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Actors.Messaging.Publishing;
using Gossip.Mqtt;
using Gossip.Tests;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Tests.Embedded;

/// <summary>The clients of a node whose memory for publishes is full.</summary>
[Row("G55")]
public sealed class PublishFloodTests
{
    [Fact]
    public async Task An_HTTP_client_is_told_to_try_again_and_then_succeeds()
    {
        await using var app = await StartAsync();
        using var http = new HttpClient();
        var node = app.App.Services.GetRequiredService<GossipNode>();
        using (Fill(node))
        {
            using var refusal = await PostAsync();

            Assert.Equal((503, "publishes-full"), await ApiAnswer.ReadAsync(refusal));
            Assert.Equal(TimeSpan.FromSeconds(1), refusal.Headers.RetryAfter?.Delta);
        }

        using var answer = await PostAsync();

        answer.EnsureSuccessStatusCode();
        Assert.Equal(
            1, await node.SubscribeAsync<string>("news", new() { StopAtEnd = true }).CountAsync());

        async Task<HttpResponseMessage> PostAsync()
        {
            using var body = new StringContent("one");
            return await http.PostAsync(new Uri($"{app.Address}/gossip/topics/news/entries"), body);
        }
    }

    [Fact]
    public async Task An_MQTT_client_loses_no_message()
    {
        await using var app = await StartAsync();
        var node = app.App.Services.GetRequiredService<GossipNode>();
        await using var listener = await MqttListener.StartAsync(
            node, new() { Listen = ["127.0.0.1:0"], MemoryFilters = ["fast"] });
        using var received = new SemaphoreSlim(0);
        using var client = new PlainMqttClient("device") { OnMessage = _ => received.Release() };
        using var flood = Fill(node);
        Assert.True(await client.TryConnectAsync(listener.Addresses[0]));
        await client.SubscribeAsync("#");

        client.PublishAtMostOnce("fast", "one"u8);
        await client.PublishAsync("durable", "two"u8);

        Assert.True(await received.WaitAsync(Application.Deadline));
        Assert.True(await received.WaitAsync(Application.Deadline));
    }

    private static Task<Application> StartAsync() => Application.StartAsync(
        services => services.AddGossip(Application.Options), app => app.MapGossip("/gossip"));

    /// <summary>Leaves the memory as an unfinished call does that has taken the last of it.
    /// </summary>
    private static PublishBudget.Reservation Fill(GossipNode node)
    {
        node.PublishBudget.BytesMax = 0;
        return node.PublishBudget.ReserveAhead(new("flood"), () => 0, default);
    }
}
