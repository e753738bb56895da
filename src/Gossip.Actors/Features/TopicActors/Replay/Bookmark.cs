using System.Runtime.InteropServices;
using Gossip.Actors.Features.TopicActors.Failures;

namespace Gossip.Actors.Features.TopicActors.Replay;

/// <summary>
/// Records how far a topic actor has ever come, and which entry it is handling. The first tells a
/// replay from new work. The second finds an entry that ends the process. Thread-safe.
/// </summary>
internal sealed class Bookmark
{
    /// <summary>One or two ends of the process during one entry can be a coincidence.</summary>
    private const int DeathsMax = 3;

    private const long NoIndex = -1;

    private readonly Lock _gate = new();
    private Action<Slot>? _write;
    private Slot _slot;
    private long _reached;

    /// <summary>The last message that was handled of an entry that is not complete.</summary>
    private MessagePosition _partly;

    /// <param name="slot">The slot as the last process left it.</param>
    /// <param name="write">Stores the slot.</param>
    public Bookmark(Slot slot, Action<Slot> write)
    {
        if (slot.Current != 0)
        {
            slot.Deaths = slot.Current == slot.Suspect ? slot.Deaths + 1 : 1;
            (slot.Suspect, slot.Current) = (slot.Current, 0);
        }

        (_slot, _write) = (slot, write);
    }

    /// <summary>The highest position that the actor has handled.</summary>
    public long Handled => Volatile.Read(ref _slot.Handled);

    /// <summary>As <see cref="Handled"/>, but not lowered when the actor learns a type.</summary>
    public long Reached => Math.Max(Volatile.Read(ref _reached), Handled);

    /// <summary>A hash that is the same in every process (FNV-1a).</summary>
    public static long Fingerprint(string text) => (long)text.Aggregate(
        0xcbf29ce484222325, (hash, c) => unchecked((hash ^ c) * 0x100000001b3));

    /// <summary>
    /// Forgets what was handled unless this entry is still at that position: a restored store may
    /// give the position to another entry.
    /// </summary>
    public void Verify(DeliveredEntry? atHandled)
    {
        lock (_gate)
        {
            if (atHandled?.Position != _slot.Handled
                || (long)atHandled.Entry.Id.Hash.A != _slot.HandledEntry)
            {
                (_slot.Handled, _reached) = (0, 0);
            }
        }
    }

    /// <summary>Notes the start of an instance.</summary>
    /// <param name="build">Identifies the actor's code; a new build may contain a fix.</param>
    /// <param name="types">Identifies the message types that the actor can read.</param>
    /// <param name="position">The position of its snapshot.</param>
    /// <param name="entry">The entry at that position.</param>
    public void Begin(long build, long types, long position, EntryId entry)
    {
        lock (_gate)
        {
            _slot.Deaths = build == _slot.Build ? _slot.Deaths : 0;
            if (types != _slot.Types && _slot.FirstUnknown > 0)
            {
                // From here on there may be messages that were skipped and can now be read.
                _reached = Reached;
                _slot.Handled = Math.Min(_slot.Handled, _slot.FirstUnknown - 1);
                _slot.FirstUnknown = 0;
            }

            (_slot.Build, _slot.Types) = (build, types);
            Advance(position, entry);
            _write?.Invoke(_slot);
        }
    }

    /// <summary>Whether the actor has handled this message, or with no index this entry.</summary>
    public bool HasHandled(long position, int? index) =>
        position <= Handled || (position == _partly.Position && index <= _partly.Index);

    /// <exception cref="TopicActorFault">The entry has ended the process too often.</exception>
    public void Enter(DeliveredEntry entry)
    {
        lock (_gate)
        {
            if (entry.Position == _slot.Suspect && _slot.Deaths >= DeathsMax)
            {
                var index = _slot.Index == NoIndex ? null : (int?)_slot.Index;
                throw new TopicActorFault(entry.Position, new ProcessEndedException(_slot.Deaths))
                {
                    Index = index,
                    Messages = index is null ? entry.Entry.PayloadCount : 1,
                };
            }

            _slot.Current = entry.Position;
            _slot.Index = entry.Position == _slot.Suspect ? NoIndex : _slot.Index;
            _write?.Invoke(_slot);
        }
    }

    /// <summary>Notes the start of a message. It is written only for a suspect entry.</summary>
    public void EnterMessage(long position, int index)
    {
        if (position == _slot.Suspect)
        {
            lock (_gate)
            {
                _slot.Index = index;
                _write?.Invoke(_slot);
            }
        }
    }

    public void LeaveMessage(long position, int index)
    {
        if (!HasHandled(position, index))
        {
            _partly = new(position, index);
        }
    }

    /// <summary>Notes that the actor waits for the node, for example for a full disk.</summary>
    public void AwaitNode()
    {
        lock (_gate)
        {
            _slot.Current = 0;
            _write?.Invoke(_slot);
        }
    }

    /// <summary>Notes the end of an entry.</summary>
    public void Leave(DeliveredEntry entry, bool isHandled, bool hadUnknownType)
    {
        lock (_gate)
        {
            _slot.Current = 0;
            if (hadUnknownType && (_slot.FirstUnknown == 0 || entry.Position < _slot.FirstUnknown))
            {
                _slot.FirstUnknown = entry.Position;
            }

            if (isHandled)
            {
                Advance(entry.Position, entry.Entry.Id);
            }

            // An exception also clears an entry: the actor may have been waiting out an outage.
            _slot.Suspect = entry.Position == _slot.Suspect ? 0 : _slot.Suspect;
            _write?.Invoke(_slot);
        }
    }

    /// <summary>Lets the actor try the suspect entry again.</summary>
    public void Pardon()
    {
        lock (_gate)
        {
            _slot.Deaths = 0;
        }
    }

    /// <summary>Writes the slot for the last time.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _slot.Current = 0;
            _write?.Invoke(_slot);
            _write = null;
        }
    }

    private void Advance(long position, EntryId entry)
    {
        if (position > _slot.Handled)
        {
            (_slot.Handled, _slot.HandledEntry) = (position, (long)entry.Hash.A);
        }
    }

    /// <summary>The stored form. To change it, give the file another name.</summary>
    [StructLayout(LayoutKind.Sequential)]
    internal struct Slot
    {
        /// <summary>The fingerprint of the actor's persistence id.</summary>
        public long Key;
        public long Build;
        public long Types;
        public long Handled;

        /// <summary>The beginning of the id of the entry at <see cref="Handled"/>.</summary>
        public long HandledEntry;

        /// <summary>The first position with a message of an unknown type; 0 for none.</summary>
        public long FirstUnknown;

        /// <summary>The position that is being handled; 0 for none.</summary>
        public long Current;

        /// <summary>The position during which the process last ended, and how often.</summary>
        public long Suspect;
        public long Deaths;

        /// <summary>The message of the suspect entry that was begun last; -1 for none.</summary>
        public long Index;
    }
}
