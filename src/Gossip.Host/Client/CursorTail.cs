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
    Func<NodeClient> connect, string topic, Terminal terminal, long count, TimeProvider time)
{
    private string? _cursor;
    private long _printed;

    public MessageSelector? Filter { get; init; }

    /// <summary>Returns false, and prints nothing, if the node's version has no cursors.</summary>
    /// <param name="start">The query that says where to start.</param>
    /// <param name="follows">Whether to wait for new messages.</param>
    /// <param name="stop">Ends the tail.</param>
    public async Task<bool> TryRunAsync(string start, bool follows, CancellationToken stop)
    {
        try
        {
            await (follows
                ? new StreamRetry(terminal, time).RunAsync(
                    ended => StreamAsync(start, follows, ended), () => _printed,
                    () => "resuming after the last message", stop)
                : ReadStoredAsync(start, stop));
            return true;
        }
        catch (CommandException e) when (e.Code == "query-invalid" && _cursor is null)
        {
            return false;
        }
    }

    /// <summary>Resumes only as long as it gets further, so that a script never hangs.</summary>
    private async Task ReadStoredAsync(string start, CancellationToken stop)
    {
        while (true)
        {
            var before = _printed;
            try
            {
                if (await StreamAsync(start, follows: false, stop))
                {
                    return;
                }

                throw new CommandException(
                    ExitCode.Unreachable, "unreachable",
                    "The node closed the stream before its last message. Try again.");
            }
            catch (CommandException e) when (StreamRetry.IsTemporary(e) && _printed > before)
            {
                terminal.Note("the stream broke off; resuming after the last message");
            }
        }
    }

    private async Task<bool> StreamAsync(string start, bool follows, CancellationToken stop)
    {
        using var node = connect();
        if (node.FailsOver && _cursor is not null)
        {
            await node.JoinIfMayAsync(topic, terminal, stop);
        }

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
            if (item.EventType != StreamEvents.Start
                && TailOutput.LineOf(item.Data with { Cursor = _cursor }, terminal) is { } line)
            {
                terminal.Print(line);
                if (++_printed == count)
                {
                    return true;
                }
            }
        }

        return false;
    }
}
