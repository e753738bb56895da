using System.Threading.Channels;
using Akka.Actor;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.History;

namespace Gossip.Actors.Features.Entities.Running;

/// <summary>An entity in memory: its history, and the commands that wait for it.</summary>
internal sealed class LiveEntity<TEvent, TState>(string id)
{
    /// <summary>Replies that are kept for callers that ask again.</summary>
    private const int RepliesMax = 256;

    private readonly Dictionary<string, SentReply> _replies = new(StringComparer.Ordinal);
    private readonly Queue<string> _replied = [];

    public string Id => id;

    /// <summary>Null when it must be read anew.</summary>
    public EntityHistory<TEvent, TState>? History { get; set; }

    /// <summary>Number of changes that its snapshot has.</summary>
    public long SavedCount { get; set; }

    public Queue<AskedCommand> Waiting { get; } = [];

    /// <summary>
    /// Commands whose events are being stored; the next are decided when these are in their place.
    /// </summary>
    public CommandBatch<TState>? Storing { get; set; }

    public List<ChannelWriter<object>> Watchers { get; } = [];

    /// <summary>The last event whose failure was reported.</summary>
    public EntityChange? Failed { get; set; }

    /// <summary>When it was last used, by the node's monotonic clock.</summary>
    public long UsedAt { get; set; }

    public bool IsIdle => Storing is null && Waiting.Count == 0 && Watchers.Count == 0;

    public SentReply? FindReply(string commandId) => _replies.GetValueOrDefault(commandId);

    public void Remember(EntityCommand command, EntityReply reply)
    {
        if (command.CommandId is { } commandId
            && _replies.TryAdd(commandId, new(reply, CommandContent.HashOf(command), command.Acks)))
        {
            _replied.Enqueue(commandId);
            if (_replied.Count > RepliesMax)
            {
                _replies.Remove(_replied.Dequeue());
            }
        }
    }
}

/// <summary>A reply, the hash of the command that it answered, and what that waited for.</summary>
internal sealed record SentReply(EntityReply Reply, ulong Content, Acks Acks);

/// <summary>A command, and who asked it.</summary>
internal sealed class AskedCommand(EntityCommand command, IActorRef sender)
{
    public EntityCommand Command => command;

    public IActorRef Sender => sender;

    public void Reply(EntityReply reply) => Sender.Tell(Command.WithPosition ? reply : reply.Value);

    public void Fail(Exception fault) => Sender.Tell(new Status.Failure(fault));
}
