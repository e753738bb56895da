using Gossip.Actors.Entities;

namespace Gossip.Actors.Features.Entities.Running;

/// <summary>
/// Commands of one entity that waited together. Each is decided on the events of those before it;
/// they share an entry, so all are stored or none, and nobody is answered before that.
/// </summary>
internal sealed class CommandBatch<TState>(TState stored, Acks acks, int payloadBytesMax)
{
    /// <summary>Above what the headers of a change can count for.</summary>
    private const int HeadersBytesMax = 16 * 1024;

    /// <summary>So many ids of commands are remembered; an entry has room for their fields.
    /// </summary>
    private const int CommandsMax = 256;

    private PayloadListSize _size;

    /// <summary>The state with all events of the batch.</summary>
    public TState State { get; private set; } = stored;

    /// <summary>
    /// False when the state has the id or time of an event that is not signed yet. Nothing may be
    /// decided on it then: those values could get into a reply or an event.
    /// </summary>
    public bool IsExact { get; private set; } = true;

    public Acks Acks => acks;

    public List<Payload> Payloads { get; } = [];

    public List<DecidedCommand<TState>> Commands { get; } = [];

    /// <summary>Whether a further command can be part of it, whatever it decides.</summary>
    public bool Takes(EntityCommand next) =>
        IsExact && Commands.Count < CommandsMax && next.Acks == acks
        && (_size with { Bytes = _size.Bytes + payloadBytesMax + HeadersBytesMax }).FitsEntry
        && (next.CommandId is null
            || !Commands.Exists(other => other.Asked.Command.CommandId == next.CommandId));

    public void Add(Payload events, TState after, bool isExact)
    {
        Payloads.Add(events);
        (_size, State, IsExact) = (_size.With([events]), after, isExact);
    }
}

/// <summary>A command that waits for its batch to be stored.</summary>
/// <param name="Asked">The command.</param>
/// <param name="Answer">Computes the reply, or throws the refusal.</param>
/// <param name="After">The state with its events.</param>
/// <param name="Payload">Index in the batch of the last events that it knew.</param>
/// <param name="Stores">Whether these are its own.</param>
internal sealed record DecidedCommand<TState>(
    AskedCommand Asked, Func<TState, object> Answer, TState After, int Payload, bool Stores);
