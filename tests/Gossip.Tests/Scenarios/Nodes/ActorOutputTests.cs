using Gossip.Actors;
using Gossip.TestKit;

namespace Gossip.Tests.Nodes;

public sealed class ActorOutputTests
{
    /// <summary>Three such messages fit into one entry, but four do not.</summary>
    private const int OutputLength = 240 * 1024;

    [Fact]
    public async Task The_output_for_a_batch_may_exceed_one_entry_and_is_published_once()
    {
        string[] texts = ["a", "b", "c", "d", "e", "f", "g"];
        await using var cluster = await TestCluster.StartAsync(1);
        var node = cluster[0];
        await node.AttachAsync("in", "pad", () => new Padder());

        var batch = await node.PublishManyAsync("in", texts);
        await node.WaitForActorAsync("pad", batch[^1]);

        // The actor has no state, so a restart replays the batch.
        await node.StopAsync();
        await node.StartAsync();
        await node.WaitForActorAsync("pad", await node.PublishAsync("in", "h"));

        var output = await node.SubscribeAsync<string>("out").Take(texts.Length + 1).ToListAsync();
        Assert.Equal([.. texts, "h"], output.Select(message => message.Value.TrimEnd()));
    }

    private sealed class Padder : TopicActor<string>
    {
        protected override Task OnMessageAsync(string message, CancellationToken stop)
        {
            PublishMessage("out", message.PadRight(OutputLength));
            return Task.CompletedTask;
        }
    }
}
