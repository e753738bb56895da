using System.Collections.Immutable;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>Keeps the node's <see cref="MemberContact"/> up to date. Thread-safe.</summary>
internal sealed class ContactRecord
{
    private MemberContact _contact = new();

    public MemberContact Read(ClockReading now) => Update(contact => contact.At(now));

    public void Note(Signal signal, TimeSpan now) => Update(contact => contact.After(signal, now));

    private MemberContact Update(Func<MemberContact, MemberContact> change)
    {
        ImmutableInterlocked.Update(ref _contact, change);
        return Volatile.Read(ref _contact);
    }
}
