using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Protocol;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Storage;

/// <summary>
/// The listener's memory topic, and which messages go through it. It is used only while it admits
/// no node that the durable topic does not admit. Thread-safe.
/// </summary>
internal sealed class MemoryRoute
{
    private const string HubSuffix = "@hub";

    private readonly ListenerContext _context;
    private readonly string _durable;
    private readonly string[] _filters;

    /// <summary>The name with its id, if the options give one.</summary>
    private readonly string _reference;

    private readonly TaskCompletionSource<StartAt> _opened =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private volatile bool _isUsable;

    private MemoryRoute(ListenerContext context, string durable, string reference, TopicName name)
    {
        _context = context;
        _durable = durable;
        _filters = [.. context.Options.MemoryFilters];
        _reference = reference;
        Topic = name.Value;
    }

    public string Topic { get; }

    public bool IsUsable => _isUsable;

    /// <summary>Completes with the end of the topic when the node has joined it.</summary>
    public Task<StartAt> Opened => _opened.Task;

    /// <summary>Returns null if the options ask for no memory topic.</summary>
    /// <param name="context">The listener.</param>
    /// <param name="durable">The full name of the listener's topic.</param>
    /// <exception cref="GossipException">options-invalid: it can never be used.</exception>
    public static MemoryRoute? Create(ListenerContext context, string durable)
    {
        if (context.Options is { MemoryTopic: null, MemoryFilters.Count: 0 })
        {
            return null;
        }

        var reference = context.Options.MemoryTopic?.Trim() ?? TopicName.MemoryPrefix + durable;
        var at = durable.IndexOf('@', StringComparison.Ordinal);
        if (at >= 0 && reference.EndsWith(HubSuffix, StringComparison.Ordinal))
        {
            reference = reference[..^HubSuffix.Length] + durable[at..];
        }

        var text = TopicRef.TryParse(reference, out var full, out _) ? full.Name.Value : reference;
        ThrowIfRefused(TopicName.Refusal(text));
        var name = new TopicName(text);

        // Two policies can come to agree while the listener runs, but settings cannot.
        if (name.IsPublic || at < 0)
        {
            ThrowIfRefused(NodePeers.FindWiderAccess(context.Node, text, durable));
        }

        return new(context, durable, reference, name);

        void ThrowIfRefused(string? reason)
        {
            if (reason is not null)
            {
                throw new GossipException(
                    GossipErrorCodes.OptionsInvalid,
                    $"The MQTT listener cannot use the memory topic '{reference}'. {reason} "
                    + "Change mqtt.memory-topic, or give it the same access as mqtt.topic.");
            }
        }
    }

    public bool Takes(PendingWrite write) => _isUsable
        && write is { NeedsDisk: false, Message.IsRetained: false } && Matches(write.Message);

    /// <summary>Returns null if the messages are published, or else why they are dropped.</summary>
    public async Task<string?> TryWriteAsync(PendingWrite[] writes, CancellationToken stop)
    {
        try
        {
            var messages = Array.ConvertAll(writes, pending => pending.Write.Message);
            await _context.Node.PublishBatchAsync(Topic, messages, PacedPublishes.Options, stop)
                .ConfigureAwait(false);
            return null;
        }
        catch (GossipException e) when (e.Code == GossipErrorCodes.PayloadsTooMany)
        {
            return PublishWriter.TooLarge;
        }
        catch (GossipException e) when (e.Code == GossipErrorCodes.Stopped)
        {
            return e.Message;
        }
        catch (GossipException e)
        {
            // For example, the policy lets this node only read. Nothing was promised to the client.
            _context.Reports.ReportFailure("publish to its memory topic", e);
            return e.Message;
        }
    }

    /// <summary>Joins the topic if necessary, and decides whether it may be used.</summary>
    /// <exception cref="GossipException">options-invalid: it may not be used.</exception>
    public async Task CheckAsync(CancellationToken stop)
    {
        string? obstacle;
        try
        {
            await OpenAsync(stop).ConfigureAwait(false);
            obstacle = NodePeers.FindWiderAccess(_context.Node, Topic, _durable);
        }
        catch (GossipException e) when (e.Code != GossipErrorCodes.Stopped)
        {
            obstacle = e.Message;
        }

        _isUsable = obstacle is null;
        if (obstacle is not null)
        {
            var detail = $"{obstacle} Until that changes, all messages go through '{_durable}'.";
            throw new GossipException(GossipErrorCodes.OptionsInvalid, detail);
        }
    }

    private async Task OpenAsync(CancellationToken stop)
    {
        if (!Opened.IsCompleted)
        {
            var end = await _context.Node.ResolveStartAsync(_reference, StartAt.Now, stop)
                .ConfigureAwait(false);
            MqttHooks.Of(_context.Node).NoteTopic(Topic);
            _opened.SetResult(end.FromPosition);
        }
    }

    private bool Matches(ClientMessage message)
    {
        foreach (var filter in _filters)
        {
            if (TopicFilter.Matches(filter, message.Name))
            {
                return true;
            }
        }

        return false;
    }
}
