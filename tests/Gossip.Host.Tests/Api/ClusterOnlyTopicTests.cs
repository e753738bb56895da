using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Tests;

namespace Gossip.Host.Tests.Api;

/// <summary>A client of the API is no cluster member, whatever its token allows.</summary>
[Row("G40")]
[Slow]
public sealed class ClusterOnlyTopicTests
{
    private const string Topic = TopicName.ClusterPrefix + "signalr/shop";

    [Fact]
    public async Task The_messages_of_a_backplane_can_be_neither_read_nor_written()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var receipt = await rig.Node.PublishAsync(Topic, "private");
        var (client, path) = (rig.Client(), $"/topics/{Uri.EscapeDataString(Topic)}");
        using var forged = new StringContent("forged");

        HttpResponseMessage[] refused =
        [
            await client.GetAsync($"{path}/entries"),
            await client.GetAsync($"{path}/stream?follow=false"),
            await client.GetAsync($"/dashboard{path}/messages"),
            await client.GetAsync($"/entries/{receipt.Id.Split(':')[0]}"),
            await client.PostAsync($"{path}/groups/spies/fetch", null),
            await client.PostAsync($"{path}/entries", forged),
        ];

        foreach (var response in refused)
        {
            Assert.Equal(
                (400, GossipErrorCodes.TopicReserved), await ApiAnswer.ReadAsync(response));
        }

        using var status = await client.GetAsync(path);
        Assert.True(status.IsSuccessStatusCode);
    }

    [Fact]
    public async Task The_dashboard_does_not_list_them_among_the_recent_messages()
    {
        await using var rig = await ApiRig.StartAsync(new());
        await rig.Node.PublishAsync(Topic, "private");
        await rig.Node.PublishAsync("news", "public");
        var client = rig.Client();
        using var deadline = new CancellationTokenSource(GossipProcess.Deadline);

        using var stream = new StreamReader(await client.GetStreamAsync("/dashboard/stream"));
        var text = "";
        while (!text.Contains("\"text\":\"public\"", StringComparison.Ordinal))
        {
            text += await stream.ReadLineAsync(deadline.Token) ?? throw new EndOfStreamException();
        }

        Assert.DoesNotContain("\"text\":\"private\"", text, StringComparison.Ordinal);
    }
}
