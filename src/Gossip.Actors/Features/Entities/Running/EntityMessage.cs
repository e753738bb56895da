using System.Threading.Channels;
using Gossip.Actors.Entities;

namespace Gossip.Actors.Features.Entities.Running;

/// <summary>Messages to the actor of a class of entities, beside <see cref="EntityCommand"/>.
/// </summary>
internal abstract record EntityMessage
{
    /// <summary>
    /// Write the state of an entity, and each new one, into a channel. Answered with itself.
    /// </summary>
    public sealed record Watch(string Id, ChannelWriter<object> Reader) : EntityMessage;

    public sealed record Unwatch(string Id, ChannelWriter<object> Reader) : EntityMessage;

    /// <summary>Answer with an <see cref="EntityReport"/>.</summary>
    public sealed record Inspect(string Id) : EntityMessage;

    /// <summary>
    /// Answer with an <see cref="IdPage"/>: look at so many entities whose ids begin with a prefix
    /// and follow an id, and name those whose state is to be listed.
    /// </summary>
    public sealed record ListIds(string Prefix, string After, int Count, Func<object, bool> Lists)
        : EntityMessage;

    /// <summary>Ids in order, and the id after which to continue; null at the end.</summary>
    public sealed record IdPage(string[] Ids, string? Next) : EntityMessage;

    /// <summary>A batch was stored, with its first receipt; null: it was not, or it is unknown.
    /// </summary>
    public sealed record Stored(string Id, Receipt? Receipt, Exception? Fault) : EntityMessage;

    /// <summary>Entries were erased; after a start, the index may lack any erasure.</summary>
    public sealed record ErasuresDue(bool IsStart) : EntityMessage;

    /// <summary>Time to give watchers the states that must be read anew.</summary>
    public sealed record ShowDue : EntityMessage;

    /// <summary>Time to let idle entities go, and to see to checkpoints.</summary>
    public sealed record SweepDue : EntityMessage;

    /// <summary>A command that every class answers with its state.</summary>
    public sealed record ReadState : EntityMessage;

    /// <summary>A command has waited long enough for the event that it comes after.</summary>
    public sealed record WaitOver(AskedCommand Asked) : EntityMessage;

    /// <summary>Time to look whether the topic was compared with a peer's.</summary>
    public sealed record CatchUpDue : EntityMessage;

    /// <summary>Whether it was, and the index has all that this brought.</summary>
    public sealed record CatchUpChecked(bool IsCaughtUp) : EntityMessage;

    /// <summary>A page of a checkpoint is published, or why it is not.</summary>
    public sealed record PagePublished(Exception? Fault) : EntityMessage;
}
