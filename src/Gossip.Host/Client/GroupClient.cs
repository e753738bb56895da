using Gossip.Actors;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Client;

/// <summary>
/// Fetches and settles the messages of a consumer group, and waits for a node that restarts.
/// Disposing of it lets the node hand its buckets over to other workers.
/// </summary>
internal sealed class GroupClient(
    Func<NodeClient> connect, string topic, string group, Terminal terminal, TimeProvider time)
    : IAsyncDisposable
{
    /// <summary>The messages of a killed command are delivered again after this time.</summary>
    private static readonly TimeSpan AckTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Four extensions in a row can fail before a message times out.</summary>
    private static readonly TimeSpan ExtendInterval = AckTimeout / 5;

    /// <summary>A connection that is silent for longer than any fetch counts as broken.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    private readonly string _path = Path(topic, group);
    private NodeClient? _node;
    private Uri? _joinedAt;

    public string Group => group;

    public MessageSelector? Filter { get; init; }

    /// <summary>Where the group starts if it is new; null for the oldest message.</summary>
    public GroupStartShape? Start { get; init; }

    public static string Path(string topic, string group) =>
        NodeClient.Path(topic, $"/groups/{NodeClient.EncodeSegment(group)}");

    public string TopicOf(FetchedMessageShape message) =>
        TopicPattern.IsPattern(topic) ? message.Topic! : topic;

    /// <summary>Joins the topic. Unlike later calls, it fails if the node is unreachable.</summary>
    public async Task OpenAsync(CancellationToken stop)
    {
        var node = _node ??= connect();
        if (node.FailsOver && Start?.Position is { } position and not ("start" or "now")
            && ReadPosition.TryParse(position, out _))
        {
            throw CommandException.Usage(
                "A position belongs to one node. Specify one address, or use a cursor.");
        }

        // A pattern joins nothing, so its first request only checks it.
        await new StreamRetry(terminal, time).BeginAsync(
            () => TopicPattern.IsPattern(topic)
                ? node.GetAsync(NodeClient.Path(topic, "/groups"), stop)
                : node.JoinIfMayAsync(topic, terminal, stop),
            stop);
        _joinedAt = node.Address;
        if (Start is not null && (await StatusesAsync(stop)).Any())
        {
            terminal.Note(
                $"the group '{group}' exists and continues where it was; to move it, use gossip "
                + "group reset");
        }
    }

    public async Task<FetchedMessageShape[]> FetchAsync(
        int max, TimeSpan wait, CancellationToken stop)
    {
        while (true)
        {
            try
            {
                return (await RetryAsync<FetchedShape>(Request, stop)).Messages;
            }
            catch (CommandException e) when (e.Code == GossipErrorCodes.TopicUnknown
                && _node!.Address != _joinedAt)
            {
                // The command has failed over to a node that does not replicate the topic yet.
                await OpenAsync(stop);
            }
        }

        HttpRequestMessage Request()
        {
            var request = Post(
                FilterQuery.AddTo("fetch", Filter),
                new FetchRequestShape(max, wait.TotalSeconds, AckTimeout.TotalSeconds, Start));
            request.Options.Set(NodeClient.LikeRead, true);
            return request;
        }
    }

    /// <summary>Returns the status of the group in each topic in which it exists.</summary>
    public async Task<IEnumerable<GroupShape>> StatusesAsync(CancellationToken stop)
    {
        var all = await RetryAsync<GroupsShape>(
            () => new(HttpMethod.Get, NodeClient.Path(topic, "/groups")), stop);
        return all.Groups.Where(status => status.Name == group);
    }

    /// <summary>Returns false, and warns, if the messages may be delivered again.</summary>
    public async Task<bool> AcknowledgeAsync(FetchedMessageShape[] messages)
    {
        var late = messages.Length - await SettleAsync("acknowledge", TokensOf(messages));
        if (late > 0)
        {
            terminal.Note(
                $"warning: {(messages is [var one] ? $"message {one.Id}" : $"{late} messages")} "
                + "could not be acknowledged and may be delivered again, because the node "
                + "restarted or did not hear from this command in time");
        }

        return late == 0;
    }

    public Task RejectAsync(FetchedMessageShape message, string error, bool isPermanent) =>
        SettleAsync("reject", new([message.Token], error, isPermanent));

    public Task ReleaseAsync(FetchedMessageShape[] messages) =>
        SettleAsync("release", TokensOf(messages));

    /// <summary>Keeps messages from timing out for as long as some work runs.</summary>
    public async Task<T> HoldAsync<T>(FetchedMessageShape[] messages, Func<Task<T>> work)
    {
        using var done = new CancellationTokenSource();
        var extending = ExtendAsync(messages, done.Token);
        try
        {
            return await work();
        }
        finally
        {
            await done.CancelAsync();
            await extending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_node is not null)
        {
            // If this fails, the worker leaves a few seconds later by itself.
            using var late = new CancellationTokenSource(ExtendInterval, time);
            Task leave = _node.SendAsync(new(HttpMethod.Post, $"{_path}/leave"), late.Token);
            await leave.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _node.Dispose();
        }
    }

    private static bool IsTemporary(Exception e) => e is OperationCanceledException
        || (e is CommandException failure && StreamRetry.IsTemporary(failure));

    private static SettleRequestShape TokensOf(FetchedMessageShape[] messages) =>
        new([.. messages.Select(message => message.Token)]);

    private HttpRequestMessage Post<T>(string verb, T body) =>
        new(HttpMethod.Post, $"{_path}/{verb}") { Content = ApiJson.Content(body) };

    /// <summary>Ctrl+C does not cancel this. It gives up when the tokens have timed out.</summary>
    private async Task<int> SettleAsync(string verb, SettleRequestShape body)
    {
        using var late = new CancellationTokenSource(AckTimeout, time);
        try
        {
            return body.Tokens is []
                ? 0
                : (await RetryAsync<SettledShape>(() => Post(verb, body), late.Token)).Valid;
        }
        catch (OperationCanceledException)
        {
            return 0;
        }
    }

    private async Task ExtendAsync(FetchedMessageShape[] messages, CancellationToken done)
    {
        while (true)
        {
            await Task.Delay(ExtendInterval, time, done);
            try
            {
                using var late = new CancellationTokenSource(2 * ExtendInterval, time);
                using var either =
                    CancellationTokenSource.CreateLinkedTokenSource(done, late.Token);

                // The work may be using the other connection, or replacing it.
                using var node = connect();
                await node.SendAsync(Post("extend", TokensOf(messages)), either.Token);
            }
            catch (Exception e) when (IsTemporary(e))
            {
                // If the messages time out because of this, their acknowledgement reports it.
            }
        }
    }

    private async Task<T> RetryAsync<T>(Func<HttpRequestMessage> request, CancellationToken stop)
    {
        for (var isFirst = true; ; isFirst = false)
        {
            using var late = new CancellationTokenSource(RequestTimeout, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, late.Token);
            try
            {
                return await (_node ??= connect()).SendAsync<T>(request(), either.Token);
            }
            catch (Exception e) when (IsTemporary(e))
            {
                stop.ThrowIfCancellationRequested();
                if (isFirst)
                {
                    terminal.Note("the node is not available; trying again");
                }

                // A node that is named by its data directory may return at another address.
                _node?.Dispose();
                _node = null;
            }

            await Task.Delay(RetryInterval, time, stop);
        }
    }
}
