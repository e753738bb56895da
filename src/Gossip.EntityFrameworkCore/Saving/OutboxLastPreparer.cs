using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Update;
using Microsoft.EntityFrameworkCore.Update.Internal;

#pragma warning disable EF1001 // EF Core has no public way to order the commands of a save.

namespace Gossip.EntityFrameworkCore;

/// <summary>Makes <c>SaveChanges</c> insert messages last, in the order of their calls.</summary>
/// <remarks>
/// EF Core orders commands by the names of their tables. A message could then get its number before
/// its transaction waits for the lock of a row, and be published before the message of the
/// transaction that has changed that row first.
/// </remarks>
internal sealed class OutboxLastPreparer(CommandBatchPreparerDependencies dependencies)
    : CommandBatchPreparer(dependencies)
{
    public override IReadOnlyList<List<IReadOnlyModificationCommand>> TopologicalSort(
        IEnumerable<IReadOnlyModificationCommand> commands)
    {
        var byKind = commands.ToLookup(command => MessageOf(command) is not null);
        var sets = base.TopologicalSort(byKind[false]);
        var messages = byKind[true].OrderBy(command => MessageOf(command)!.CallNumber);
        if (sets.Count == 0)
        {
            return byKind.Contains(true) ? [[.. messages]] : sets;
        }

        sets[^1].AddRange(messages);
        return sets;
    }

    private static OutboxMessage? MessageOf(IReadOnlyModificationCommand command) =>
        command is { EntityState: EntityState.Added, Entries: [var entry] }
            ? entry.ToEntityEntry().Entity as OutboxMessage
            : null;
}
