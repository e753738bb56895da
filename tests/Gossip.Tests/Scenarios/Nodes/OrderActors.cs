using System.Collections.Concurrent;
using System.Text;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.Tests.Nodes;

internal abstract record OrderEvent(string Id);

internal sealed record OrderPlaced(string Id) : OrderEvent(Id);

internal sealed record OrderCancelled(string Id) : OrderEvent(Id);

/// <summary>What the instances of an order book did, and what they are to do.</summary>
internal sealed class OrderScript
{
    public const string Topic = "news";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    /// <summary>The messages that were handled while IsReplaying was false.</summary>
    public ConcurrentQueue<string> Effects { get; } = [];

    public ConcurrentQueue<string> Replayed { get; } = [];

    public bool KnowsCancelled { get; set; }

    public bool IsStateless { get; init; }

    public bool HasNoSnapshots { get; init; }

    public string? OutputTopic { get; init; }

    /// <summary>Whether an order is published only if no order has been cancelled.</summary>
    public bool IsQuietAfterCancel { get; init; }

    public int StateVersion { get; set; } = 1;

    public Func<string, Task> OnMessage { get; set; } = _ => Task.CompletedTask;

    public TopicActorOptions Options { get; init; } = new()
    {
        RetryDelay = TimeSpan.FromMilliseconds(1),
        MaxRetryDelay = TimeSpan.FromMilliseconds(10),
    };

    /// <summary>A message as a node of any version would write it.</summary>
    public static Payload Write(string type, string id) => new(
        Encoding.UTF8.GetBytes($$"""{"Id":"{{id}}"}"""),
        [new("content-type", $"application/json; type={type}")]);

    /// <summary>Publishes one entry: "+a" places an order, and "-a" cancels it.</summary>
    public static async Task<PublishReceipt> PublishAsync(
        GossipNode node, string messages, string topic = Topic) => (await node.PublishManyAsync(
        topic,
        messages.Split(' ').Select(m => Write(m[0] == '+' ? "placed" : "cancelled", m[1..]))))[^1];

    public static async Task<TopicActorStatus> StatusAsync(
        GossipNode node, Func<TopicActorStatus, bool> condition)
    {
        TopicActorStatus status = null!;
        await Cluster.UntilAsync(
            () => Task.FromResult(condition(status = node.Actors()[0])), () => $"{status}");
        return status;
    }

    public static Task<TopicActorStatus> ParkedAsync(GossipNode node) =>
        StatusAsync(node, status => status.State == TopicActorState.Parked);

    public static Task<string> OpenOrdersAsync(IActorRef book) => book.Ask<string>("?", Patience);

    public Task<IActorRef> AttachAsync(GossipNode node, string topic = Topic) =>
        node.AttachAsync(topic, "book", () => new OrderBook(this), Options);
}

/// <summary>Keeps the open orders. It changes its state before it may fail.</summary>
internal sealed class OrderBook : TopicActor<OrderEvent>
{
    private readonly OrderScript _script;
    private List<string> _open = [];
    private bool _hasCancelled;

    public OrderBook(OrderScript script)
    {
        _script = script;
        Messages.Add<OrderPlaced>("placed");
        if (script.KnowsCancelled)
        {
            Messages.Add<OrderCancelled>("cancelled");
        }

        if (script.IsStateless)
        {
            Stateless();
        }
        else if (!script.HasNoSnapshots)
        {
            State(() => _open, open => _open = open, script.StateVersion);
        }

        Receive<string>(_ => Sender.Tell(string.Join(' ', _open)));
        ReceiveAsync<OrderPlaced>(PersistAsync);
    }

    protected override void OnEvent(object persisted) => _open.Add(((OrderPlaced)persisted).Id);

    protected override async Task OnMessageAsync(OrderEvent message, CancellationToken stop)
    {
        var text = (message is OrderPlaced ? "+" : "-") + CurrentMessage.Value.Id;
        _open.RemoveAll(id => message is OrderCancelled && id == message.Id);
        _open.AddRange(message is OrderPlaced ? [message.Id] : []);
        await _script.OnMessage(text);
        (IsReplaying ? _script.Replayed : _script.Effects).Enqueue(text);
        _hasCancelled |= message is OrderCancelled;
        if (_script.OutputTopic is { } topic
            && !(_script.IsQuietAfterCancel && _hasCancelled && message is OrderPlaced))
        {
            PublishMessage(topic, text);
        }
    }
}
