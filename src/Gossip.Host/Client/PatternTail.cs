using System.Collections.Concurrent;
using System.Threading.Channels;
using Gossip.Actors;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Client;

/// <summary>
/// Prints the messages of all topics that match a pattern. The node says which topics have new
/// messages, and these are read in turns, each from its own cursor or subscription.
/// </summary>
internal sealed class PatternTail(
    Func<NodeClient> connect, string pattern, PatternTail.Open open, Terminal terminal, long count,
    TimeProvider time)
{
    /// <summary>The messages of one turn. They take about as long as its request.</summary>
    public const int TurnMax = 500;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, ITopicTail> _tails = [];
    private readonly Dictionary<string, CommandException> _failures = [];
    private HashSet<string>? _initial;
    private long _printed;

    /// <param name="topic">The name of the topic.</param>
    /// <param name="isInitial">False for a topic that appeared later, and is read in full.</param>
    public delegate ITopicTail Open(string topic, bool isInitial);

    public async Task RunAsync(bool follows, CancellationToken stop)
    {
        var retry = new StreamRetry(terminal, time);
        await retry.BeginAsync(() => ListInitialAsync(stop), stop);
        if (follows)
        {
            await retry.RunAsync(
                FollowAsync, () => _printed, () => "resuming after the last messages", stop);
            return;
        }

        using var node = connect();
        var waiting = new WaitingTopics();
        waiting.Add(_initial!);
        await ReadWaitingAsync(node, waiting, stop);
        if (_failures.Values.FirstOrDefault() is { } failure)
        {
            throw failure;
        }
    }

    private static bool ConcernsOneTopic(CommandException e) =>
        e.Code.Split('-')[0] is "store" or "cursor" or "position" or "topic";

    private IAsyncEnumerable<TopicChangeShape> ChangesAsync(
        NodeClient node, CancellationToken stop) => node.ReadAsync(
        $"/topic-changes?pattern={Uri.EscapeDataString(pattern)}", null,
        ApiJson.Shared.TopicChangeShape, stop);

    private async Task ListInitialAsync(CancellationToken stop)
    {
        using var node = connect();
        var first = await ChangesAsync(node, stop).FirstOrDefaultAsync(stop)
            ?? throw node.Unreachable(new IOException("The node closed the stream."));
        _initial = [.. first.Topics];
        if (_initial.Count == 0)
        {
            terminal.Note("no topic that you may read on this node matches the pattern yet");
        }
    }

    /// <summary>Returns false if the node has closed the stream.</summary>
    private async Task<bool> FollowAsync(CancellationToken stop)
    {
        using var node = connect();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var waiting = new WaitingTopics();
        var watching = WatchAsync(waiting, ended.Token);
        try
        {
            while (_printed < count && await waiting.WaitAsync(stop))
            {
                await ReadWaitingAsync(node, waiting, ended.Token);
            }

            await (_printed < count ? watching : Task.CompletedTask);
            return _printed >= count;
        }
        finally
        {
            await ended.CancelAsync();
            await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task WatchAsync(WaitingTopics waiting, CancellationToken stop)
    {
        try
        {
            using var node = connect();
            await foreach (var change in ChangesAsync(node, stop))
            {
                waiting.Add(change.Topics);
            }
        }
        finally
        {
            waiting.Complete();
        }
    }

    private async Task ReadWaitingAsync(
        NodeClient node, WaitingTopics waiting, CancellationToken stop)
    {
        while (_printed < count && waiting.Next() is { } topic)
        {
            try
            {
                waiting.Add(await ReadTurnAsync(node, topic, stop) ? [topic] : []);
                _failures.Remove(topic);
            }
            catch (CommandException e) when (e.Code == GossipErrorCodes.TopicUnknown)
            {
                // The node has left the topic, and will name it again if it joins again.
                _failures.Remove(topic);
            }
            catch (CommandException e) when (ConcernsOneTopic(e))
            {
                if (_failures.TryAdd(topic, e))
                {
                    terminal.Note($"warning: cannot read topic '{topic}': {e.Message}");
                }

                _ = waiting.AddAfterAsync(topic, Task.Delay(RetryInterval, time, stop));
            }
        }
    }

    /// <summary>Returns whether the topic may have more messages.</summary>
    private async Task<bool> ReadTurnAsync(NodeClient node, string topic, CancellationToken stop)
    {
        if (!_tails.TryGetValue(topic, out var tail))
        {
            _tails[topic] = tail = open(topic, _initial!.Contains(topic));
        }

        var before = tail.Printed;
        try
        {
            await tail.ReadTurnAsync(node, Math.Min(TurnMax, count - _printed), stop);
            return tail.Printed - before >= TurnMax;
        }
        finally
        {
            _printed += tail.Printed - before;
        }
    }

    /// <summary>A queue that holds each topic at most once. Thread-safe.</summary>
    private sealed class WaitingTopics
    {
        private readonly Channel<string> _queue = Channel.CreateUnbounded<string>();
        private readonly ConcurrentDictionary<string, bool> _waiting = new();

        public void Add(IEnumerable<string> topics)
        {
            foreach (var topic in topics.Where(topic => _waiting.TryAdd(topic, true)))
            {
                _queue.Writer.TryWrite(topic);
            }
        }

        public async Task AddAfterAsync(string topic, Task delay)
        {
            if (_waiting.TryAdd(topic, true))
            {
                await delay;
                _queue.Writer.TryWrite(topic);
            }
        }

        public string? Next() =>
            _queue.Reader.TryRead(out var next) && _waiting.TryRemove(next, out _) ? next : null;

        public ValueTask<bool> WaitAsync(CancellationToken stop) =>
            _queue.Reader.WaitToReadAsync(stop);

        public void Complete() => _queue.Writer.Complete();
    }
}
