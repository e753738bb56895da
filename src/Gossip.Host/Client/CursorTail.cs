using Gossip.Actors;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Client;

/// <summary>
/// Prints a topic's payloads once each. A broken stream resumes at the cursor of the last one, so
/// it may continue on another node, also behind a load balancer.
/// </summary>
internal sealed class CursorTail(
    Func<NodeClient> connect, string topic, string start, Terminal terminal, TimeProvider time)
    : ITopicTail
{
    private string? _cursor;

    public MessageSelector? Filter { get; init; }

    /// <summary>Whether a node at which the stream continues joins the topic.</summary>
    public bool Joins { get; init; }

    /// <inheritdoc cref="Tail.ShownTopic"/>
    public string? ShownTopic { get; init; }

    public long Printed { get; private set; }

    /// <summary>Prints up to a number of messages, and waits for new ones if it follows.</summary>
    public Task RunAsync(long count, bool follows, CancellationToken stop) => follows
        ? new StreamRetry(terminal, time).RunAsync(
            ended => StreamAsync(count, follows, ended), () => Printed,
            () => "resuming after the last message", stop)
        : ReadStoredAsync(count, stop);

    public async Task ReadTurnAsync(NodeClient node, long max, CancellationToken stop)
    {
        if (!await PrintAsync(node, Printed + max, follows: false, stop))
        {
            throw ClosedEarly();
        }
    }

    private static CommandException ClosedEarly() => new(
        ExitCode.Unreachable, "unreachable",
        "The node closed the stream before its last message. Try again.");

    /// <summary>Resumes only as long as it gets further, so that a script never hangs.</summary>
    private async Task ReadStoredAsync(long count, CancellationToken stop)
    {
        while (true)
        {
            var before = Printed;
            try
            {
                if (await StreamAsync(count, follows: false, stop))
                {
                    return;
                }

                throw ClosedEarly();
            }
            catch (CommandException e) when (StreamRetry.IsTemporary(e) && Printed > before)
            {
                terminal.Note("the stream broke off; resuming after the last message");
            }
        }
    }

    private async Task<bool> StreamAsync(long count, bool follows, CancellationToken stop)
    {
        using var node = connect();
        if (Joins && node.FailsOver && _cursor is not null)
        {
            await node.JoinIfMayAsync(topic, terminal, stop);
        }

        return await PrintAsync(node, count, follows, stop);
    }

    /// <summary>Returns false if the node has closed the stream too early.</summary>
    private async Task<bool> PrintAsync(
        NodeClient node, long count, bool follows, CancellationToken stop)
    {
        var query = $"{(_cursor is null ? start : "cursor=")}{(follows ? "" : "&follow=false")}";
        var request = ServerSentEventReader.Request(
            FilterQuery.AddTo(NodeClient.Path(topic, $"/stream?{query}"), Filter), _cursor);
        await foreach (var item in node.ReadEventsAsync(request, ApiJson.Shared.StreamShape, stop))
        {
            if (item.EventType == StreamEvents.CaughtUp)
            {
                return true;
            }

            _cursor = item.EventId;
            if (item.EventType != StreamEvents.Start && TailOutput.LineOf(
                item.Data with { Cursor = _cursor, Topic = ShownTopic }, terminal) is { } line)
            {
                terminal.Print(line);
                if (++Printed == count)
                {
                    return true;
                }
            }
        }

        return false;
    }
}
