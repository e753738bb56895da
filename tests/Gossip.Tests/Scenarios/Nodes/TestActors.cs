using System.Collections.Concurrent;
using System.Text;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Nodes;

/// <summary>Asks for too much, and goes on.</summary>
internal sealed class Greedy : TopicActor
{
    protected override Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop)
    {
        if (entry.Payloads[0].Data.Length == 2)
        {
            var refused = Assert.Throws<GossipException>(
                () => Publish(new Payload(new byte[2_000_000])));
            Assert.Equal("payload-too-large", refused.Code);
            Publish(new Payload("fits"u8.ToArray()));
        }

        return Task.CompletedTask;
    }
}

/// <summary>Takes its time for an entry, unless it is cancelled.</summary>
internal sealed class Slow : TopicActor
{
    private readonly Action _onEntry;
    private int _count;

    public Slow(Action onEntry)
    {
        _onEntry = onEntry;
        State(() => _count, count => _count = count);
        Receive<string>(_ => Sender.Tell(_count, Self));
    }

    protected override async Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop)
    {
        _onEntry();
        await Task.Delay(TimeSpan.FromMilliseconds(200), TimeProvider.System, stop);
        _count++;
    }
}

/// <summary>Is busy with its first entry until it is woken, and notes what it is told.</summary>
internal sealed class Sleeper : TopicActor
{
    private readonly Task _awake;

    public Sleeper(Task awake, List<int> heard)
    {
        _awake = awake;
        Receive<int>(heard.Add);
        Receive<string>(_ => Sender.Tell(heard.Count, Self));
    }

    protected override Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop) =>
        _awake.WaitAsync(stop);
}

/// <summary>Notes what it is given, keeps it as state, and may answer.</summary>
internal sealed class Scribe : TopicActor
{
    private readonly ConcurrentQueue<string> _calls;
    private readonly List<string> _state = [];

    public Scribe(ConcurrentQueue<string> calls, bool hasState = false)
    {
        _calls = calls;
        Receive<LogClosure>(Closures.Enqueue);
        Receive<string>(_ => Sender.Tell(Text, Self));
        if (hasState)
        {
            // The very list that the next entry changes.
            State(() => _state, Restore);
        }
    }

    public Func<string, string>? OnPayload { get; init; }

    public TopicName To { get; init; } = Cluster.Topic;

    public bool IsNew { get; init; }

    public string Text
    {
        get
        {
            lock (_state)
            {
                return string.Join(',', _state);
            }
        }
    }

    public ConcurrentQueue<LogClosure> Closures { get; } = [];

    protected override Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop)
    {
        foreach (var payload in entry.Payloads)
        {
            var text = Encoding.UTF8.GetString(payload.Data.Span);
            _calls.Enqueue(text);
            lock (_state)
            {
                _state.Add(text);
            }

            if (OnPayload?.Invoke(text) is { Length: > 0 } answer)
            {
                Publish(To, new Payload(Encoding.UTF8.GetBytes(answer)));
                Publish(To, new Payload(Encoding.UTF8.GetBytes($"{answer}!")));
            }
        }

        return Task.CompletedTask;
    }

    private void Restore(List<string> state)
    {
        if (IsNew)
        {
            throw new FormatException("an old format");
        }

        lock (_state)
        {
            _state.AddRange(state);
        }
    }
}
