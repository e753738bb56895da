using Gossip.Actors;

namespace Gossip.Samples.Testing;

public sealed class FakePublisher : IGossipPublisher
{
    public List<(string Topic, object Message)> Published { get; } = [];

    public Task<PublishReceipt> PublishAsync<T>(
        string topic, T message, PublishOptions? options = null,
        CancellationToken cancellationToken = default)
        where T : notnull
    {
        Published.Add((topic, message));
        return Task.FromResult(new PublishReceipt(topic, $"{Published.Count}", default));
    }

    public async Task<IReadOnlyList<PublishReceipt>> PublishManyAsync<T>(
        string topic, IEnumerable<T> messages, PublishOptions? options = null,
        CancellationToken cancellationToken = default)
        where T : notnull => await Task.WhenAll(
        messages.Select(message => PublishAsync(topic, message, options, cancellationToken)));
}

public sealed class FakeSubscriber(params object[] values) : IGossipSubscriber
{
    public List<object> Acknowledged { get; } = [];

    public IAsyncEnumerable<Message<T>> SubscribeAsync<T>(
        string topic, SubscribeOptions? options = null,
        CancellationToken cancellationToken = default)
        where T : notnull => values.OfType<T>().ToAsyncEnumerable().Select(value =>
        new Message<T>(value) { Topic = topic, OnAcknowledge = (_, _) => Acknowledge(value) });

    private Task Acknowledge(object value)
    {
        Acknowledged.Add(value);
        return Task.CompletedTask;
    }
}

public class FakeTests
{
    [Fact]
    public async Task Checkout_publishes_an_order()
    {
        var publisher = new FakePublisher();

        await new Checkout(publisher).BuyAsync("tea");

        Assert.Equal([("orders", new OrderPlaced("tea", 1))], publisher.Published);
    }

    [Fact]
    public async Task The_warehouse_acknowledges_each_order()
    {
        var subscriber = new FakeSubscriber(new OrderPlaced("tea", 1));

        await new Warehouse(subscriber).RunAsync();

        Assert.Equal([new OrderPlaced("tea", 1)], subscriber.Acknowledged);
    }
}
