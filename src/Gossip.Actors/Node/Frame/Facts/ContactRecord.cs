using System.Collections.Immutable;

namespace Gossip.Actors.Node.Frame.Facts;

/// <summary>Keeps the node's <see cref="MemberContact"/> up to date. Thread-safe.</summary>
internal sealed class ContactRecord
{
    private MemberContact _contact = new();

    /// <summary>Notes that members can connect from now on.</summary>
    public void Start(TimeSpan now) => Update(contact => contact with { ResumedAt = now });

    public MemberContact Read(PauseHistory pauses) => Update(contact => contact.After(pauses));

    public void Note(Signal signal, TimeSpan now, PauseHistory pauses) =>
        Update(contact => contact.After(pauses).After(signal, now));

    private MemberContact Update(Func<MemberContact, MemberContact> change)
    {
        ImmutableInterlocked.Update(ref _contact, change);
        return Volatile.Read(ref _contact);
    }
}
