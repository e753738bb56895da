using System.Buffers.Binary;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups.Formats;

/// <summary>
/// Stores the state of one consumer group in up to two rows: a complete state that is seldom
/// written, and the logs that have changed since. Each write replaces one row, so it is atomic.
/// </summary>
/// <remarks>
/// The row of changes has a checksum (8 bytes), a version (1), the checksum of the complete row to
/// which it belongs (8), the length of a set that names the changed logs (4), that set, and a
/// stored state with only those logs. Numbers are big-endian. A third row repeats the owner, which
/// release 0.6.0 leaves out when it writes the others.
/// </remarks>
internal sealed class GroupRows
{
    /// <summary>Follows the group's name in the row of changes. No group has such a name.</summary>
    private const string ChangesSuffix = "/changes";

    private const byte Version = 1;
    private const int HeadBytes = 21;

    /// <summary>A row of this size fits in a database page, so a smaller one saves nothing.
    /// </summary>
    private const int FreeBytes = 900;

    /// <summary>
    /// A database that fails over can lose the complete row while the node runs, so it is written
    /// again after so many changes: a few minutes in a busy group.
    /// </summary>
    private const int ChangesMax = 2000;

    private int _changesWritten;
    private (GroupOwner? Owner, long DeletedIn) _owner;
    private (GroupState State, ulong Checksum, int Bytes)? _complete;

    /// <summary>The bytes of changes that were written beyond <see cref="FreeBytes"/>.</summary>
    private long _excess;

    /// <summary>An earlier run may have left such a row.</summary>
    private bool _changesMayHaveErrors = true;

    /// <summary>The key of a group's row of changes.</summary>
    public static GroupId ChangesOf(GroupId group) => new(group.Topic, group.Name + ChangesSuffix);

    /// <summary>The key of the owner's row. With this suffix, release 0.6.0 passes over it.
    /// </summary>
    public static GroupId OwnerOf(GroupId group) =>
        new(group.Topic, $"{group.Name}/owner{ChangesSuffix}");

    public static bool IsChanges(GroupId key) =>
        key.Name.EndsWith(ChangesSuffix, StringComparison.Ordinal);

    /// <summary>Returns the groups in some stored rows; see <see cref="Decode"/>.</summary>
    public static IEnumerable<(GroupId Group, GroupState? State, bool IsDamaged)> DecodeAll(
        IEnumerable<(GroupId Group, byte[] State)> stored)
    {
        var rows = stored.ToDictionary();
        foreach (var (id, bytes) in rows.Where(row => !IsChanges(row.Key)))
        {
            var changes = rows.GetValueOrDefault(ChangesOf(id));
            var isDamaged = true;
            var state = GroupId.IsName(id.Name) ? Decode(bytes, changes, out isDamaged) : null;
            if (state is { Exists: true, Owner: null }
                && GroupStatusFormat.DecodeStored(rows.GetValueOrDefault(OwnerOf(id))) is { } kept
                && kept.DeletedIn == state.DeletedIn)
            {
                state = state with { Owner = kept.Owner };
            }

            yield return (id, state, isDamaged);
        }
    }

    /// <summary>
    /// Returns the state; null if the complete row is damaged. Changes that are damaged are left
    /// out, which can only repeat messages.
    /// </summary>
    public static GroupState? Decode(byte[] complete, byte[]? changes, out bool isDamaged)
    {
        var state = GroupStatusFormat.DecodeStored(complete);
        var changed = state is null || changes is null
            ? state
            : Apply(state, ChecksumOf(complete), changes);
        isDamaged = changed is null;
        return changed ?? state;
    }

    /// <summary>
    /// Returns the row to write next, and whether the row of changes must be removed after that. If
    /// either fails, use a new object.
    /// </summary>
    /// <remarks>An error can quote an erased message, so no row may keep one that is over.
    /// </remarks>
    public (byte[] Row, bool IsChanges, bool RemovesChanges) Encode(GroupState state)
    {
        if (state.Records.HasErrors)
        {
            state = state with { Records = state.Records.WithoutErrors(state.IsOver) };
        }

        // Progress shrinks in a new epoch, so the old complete row would be no safe fallback.
        if (_complete is (var old, var checksum, > FreeBytes and var size)
            && old.Epoch.Is(state.Epoch) && _changesWritten < ChangesMax
            && state.Records.HasAllErrorsOf(old.Records))
        {
            var changes = EncodeChanges(old, checksum, state);
            _excess += Math.Max(0, changes.Length - FreeBytes);

            // Starting over pays once the changes have cost as much as a few complete rows.
            if (changes.Length < size / 2 && _excess < 4L * size)
            {
                _changesWritten++;
                _changesMayHaveErrors = state.Records.HasErrors;
                return (changes, true, false);
            }
        }

        var row = GroupStatusFormat.EncodeStored(state);
        _complete = (state, ChecksumOf(row), row.Length);
        _excess = 0;
        _changesWritten = 0;
        var removesChanges = _changesMayHaveErrors;
        _changesMayHaveErrors = false;
        return (row, false, removesChanges);
    }

    /// <summary>Returns the owner's row if it must be written; otherwise null.</summary>
    public byte[]? EncodeOwner(GroupState state)
    {
        var (before, deletedIn) = (_owner, state.DeletedIn);
        _owner = (state.Owner, deletedIn);
        return state.Owner is null || _owner == before ? null : GroupStatusFormat.EncodeStored(
            new() { Owner = state.Owner, DeletedIn = deletedIn, Epoch = new(deletedIn, 0) });
    }

    private static ulong ChecksumOf(ReadOnlySpan<byte> row) =>
        BinaryPrimitives.ReadUInt64BigEndian(row);

    private static byte[] EncodeChanges(GroupState old, ulong checksum, GroupState state)
    {
        var sets = GroupSets.Of(state);
        var logs = sets.LogsThatDifferFrom(GroupSets.Of(old));
        var names = FrontierFormat.Encode(MessageFrontier.OfLogs(logs.Logs.Select(l => l.Log)));
        byte[] row =
        [
            .. new byte[HeadBytes], .. names,
            .. GroupStatusFormat.EncodeStored(sets.InLogsOf(logs).PutInto(state)),
        ];
        row[8] = Version;
        BinaryPrimitives.WriteUInt64BigEndian(row.AsSpan(9), checksum);
        BinaryPrimitives.WriteInt32BigEndian(row.AsSpan(17), names.Length);
        BinaryPrimitives.WriteUInt64BigEndian(row, Buckets.HashOf(row.AsSpan(8)));
        return row;
    }

    private static GroupState? Apply(GroupState old, ulong checksum, ReadOnlySpan<byte> row)
    {
        if (row.Length < HeadBytes || ChecksumOf(row) != Buckets.HashOf(row[8..])
            || row[8] != Version)
        {
            return null;
        }

        // The complete row was written after these changes, and includes them.
        if (ChecksumOf(row[9..]) != checksum)
        {
            return old;
        }

        var end = HeadBytes + BinaryPrimitives.ReadInt32BigEndian(row[17..]);
        var logs = FrontierFormat.Decode(row[HeadBytes..end]);
        return GroupStatusFormat.DecodeStored(row[end..]) is { } state
            ? GroupSets.Of(old).Replace(logs, GroupSets.Of(state)).PutInto(state)
            : null;
    }
}
