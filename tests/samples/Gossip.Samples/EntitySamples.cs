using System.Threading.Channels;
using Gossip.Actors;
using Gossip.Actors.Entities;

namespace Gossip.Samples;

/// <summary>
/// Replicated entities that take commands on both sides of a partition, and are equal after it.
/// </summary>
public static class EntitySamples
{
    public static async Task CartAsync(TextWriter output, CancellationToken stop)
    {
        await using var partition = await Partition.StartAsync(stop);
        var payments = new Payments();
        var (one, other) = await AttachAsync(partition, _ => new Cart(payments), stop);
        await one.AskAsync<CartState>("17", new Add("tea", 2), stop);
        await one.AskAsync<CartState>("17", new Clear(), stop);
        await other.AskAsync<CartState>("17", new Add("milk", 1), stop);

        foreach (var site in new[] { one, other })
        {
            await site.AskAsync<CartState>("18", new Add("cake", 1), stop);
            await site.AskAsync<CartState>("18", new CheckOut(), stop);
            await output.WriteLineAsync(await payments.Answers.Reader.ReadAsync(stop), stop);
        }

        partition.Heal();
        await output.WriteLineAsync(
            $"{await UntilAsync<Cart, CartState>(one, "17", cart => cart.Lines.Count > 0, stop)}",
            stop);
    }

    public static async Task AuctionAsync(TextWriter output, CancellationToken stop)
    {
        await using var partition = await Partition.StartAsync(stop);
        var (one, other) = await AttachAsync(
            partition,
            node => new Auction(node.Did, partition.One.Did, partition.Other.Did), stop);

        // Both sides take this command; Apply opens the auction once.
        var open = new Open(partition.One.Did, partition.One.Did, partition.Other.Did);
        foreach (var (site, bid) in
            new[] { (one, new Bid("ann", 10)), (other, new Bid("ben", 12)) })
        {
            await site.AskAsync<AuctionState>("chair", open, stop);
            await site.AskAsync<AuctionState>("chair", bid, stop);
            await site.AskAsync<AuctionState>("chair", new Close(), stop);
        }

        var alone = await one.AskAsync<AuctionState>("chair", new Award(), stop);
        await output.WriteLineAsync($"alone: {alone.Winner?.Bidder ?? "no winner yet"}", stop);

        partition.Heal();
        await UntilAsync<Auction, AuctionState>(
            one, "chair", auction => auction.Closed.Count == 2, stop);
        var closed = await one.AskAsync<AuctionState>("chair", new Award(), stop);
        await output.WriteLineAsync(
            $"{closed.Winner!.Bidder} wins with {closed.Winner.Price}", stop);
    }

    public static async Task PostAsync(TextWriter output, CancellationToken stop)
    {
        await using var partition = await Partition.StartAsync(stop);
        var (one, other) = await AttachAsync(partition, _ => new BlogPost(), stop);
        await one.AskAsync<PostState>("first", new Write("tea"), stop);
        await other.AskAsync<PostState>("first", new Write("cakes"), stop);

        partition.Heal();
        await UntilAsync<BlogPost, PostState>(
            one, "first", post => post.Text.Versions.Length == 2, stop);
        try
        {
            await one.AskAsync<PostState>("first", new GoLive(), stop);
        }
        catch (GossipException e)
        {
            await output.WriteLineAsync($"{e.Code}: {e.Message}", stop);
        }

        await one.AskAsync<PostState>("first", new Write("tea, and cakes"), stop);
        var post = await one.AskAsync<PostState>("first", new GoLive(), stop);
        await output.WriteLineAsync($"live: {post.Live}", stop);
    }

    private static async Task<(IReplicatedEntities<T> One, IReplicatedEntities<T> Other)>
        AttachAsync<T>(Partition partition, Func<GossipNode, T> create, CancellationToken stop)
        where T : ReplicatedEntity => (
            await partition.One.AttachEntitiesAsync(Samples.Topic, create(partition.One), stop),
            await partition.Other.AttachEntitiesAsync(
                Samples.Topic, create(partition.Other), stop));

    private static async Task<TState> UntilAsync<T, TState>(
        IReplicatedEntities<T> entities, string id, Func<TState, bool> isReady,
        CancellationToken stop)
        where T : ReplicatedEntity
    {
        await foreach (var state in entities.WatchAsync<TState>(id, stop))
        {
            if (isReady(state))
            {
                return state;
            }
        }

        throw new OperationCanceledException(stop);
    }

    private sealed class Payments : IPayments
    {
        private readonly HashSet<string> _keys = [];

        public Channel<string> Answers { get; } = Channel.CreateBounded<string>(1);

        public Task ChargeAsync(string key, string order, CancellationToken stop) => Answers.Writer
            .WriteAsync(_keys.Add(key) ? $"paid {order}" : "paid already", stop).AsTask();
    }
}
