using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.Samples.Manual;

/// <summary>The examples of docs/topic-actors.md.</summary>
public static class TopicActorsPage
{
    public static async Task AttachAsync(
        GossipNode node, TopicName topic, TextWriter output, CancellationToken stop)
    {
        IActorRef total = await node.AttachAsync(topic, "word-total", () => new WordTotal(), stop);
        var words = await total.Ask<int>("how many?", stop);

        await node.JoinAsync(new TopicName("totals"), stop);
        await node.AttachAsync(topic, "stock", () => new Stock(), stop);
        var first = await node.SubscribeAsync(new TopicName("totals"), 0, stop).FirstAsync(stop);
        await output.WriteLineAsync($"{words} words, {Samples.TextOf(first)}");
    }
}

public sealed record Sold(int Total);

public sealed class Stock : TopicActor<Order>
{
    private int _sold;

    public Stock()
    {
        Messages.Add<Order>("order").Add<Sold>("sold");
        State(() => _sold, sold => _sold = sold);
    }

    protected override Task OnMessageAsync(Order message, CancellationToken stop)
    {
        _sold += message.Count;
        PublishMessage(new TopicName("totals"), new Sold(_sold));
        return Task.CompletedTask;
    }
}
