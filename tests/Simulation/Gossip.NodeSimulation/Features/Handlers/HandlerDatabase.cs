using System.Data.Common;
using Gossip.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Gossip.NodeSimulation;

/// <summary>The database of the handlers, which all members share and no fault affects.</summary>
internal sealed class HandlerDatabase(DbContextOptions<HandlerDatabase> options)
    : DbContext(options)
{
    private static readonly CommitWatch Commits = new();

    public DbSet<Charge> Charges => Set<Charge>();

    /// <summary>Has a row for each input from the beginning, so that handlers also update rows.
    /// </summary>
    public DbSet<Tally> Tallies => Set<Tally>();

    /// <summary>Null in a context that belongs to no message.</summary>
    public HandlerAttempt? Attempt { get; set; }

    /// <summary>Is called when the transaction of a batch has committed.</summary>
    public Action? Committed { get; set; }

    public static void Configure(DbContextOptionsBuilder builder, World world) =>
        SharedDatabase.Configure(builder.AddInterceptors(Commits), world, "handlers.db");

    public static HandlerDatabase Open(World world)
    {
        var builder = new DbContextOptionsBuilder<HandlerDatabase>();
        Configure(builder, world);
        return new(builder.Options);
    }

    public static void Create(World world)
    {
        using var db = Open(world);
        SharedDatabase.CreateTables(db);
        db.Tallies.AddRange(
            from step in world.Story.Steps
            where step.Feature == HandlersFeature.FeatureName && step.Command.Verb != Batches.Verb
            select new Tally { Id = step.Command.Number("n") });
        db.SaveChanges();
    }

    public void AddCharge(HandlerAttempt attempt, string place)
    {
        var marker = attempt.Input.MarkAnew(place);
        attempt.Change(EffectKind.Row, marker);
        Charges.Add(new(marker));
    }

    /// <summary>It does nothing without the inbox, where two workers could lose an update.
    /// </summary>
    public async Task CountAsync(HandlerAttempt attempt, CancellationToken stop)
    {
        if (attempt.Input is { HasInbox: true, Number: var number })
        {
            var tally = await Tallies.SingleAsync(one => one.Id == number, stop);
            attempt.Change(EffectKind.Count, attempt.Input.Mark("count"));
            tally.Count++;
        }
    }

    public async Task SaveAsync(HandlerAttempt attempt, CancellationToken stop)
    {
        await SaveChangesAsync(stop);
        if (!attempt.Input.HasInbox)
        {
            attempt.Commit();
        }
    }

    protected override void OnModelCreating(ModelBuilder modelBuilder) =>
        modelBuilder.AddGossipTables();

    internal sealed record Charge(string Id);

    internal sealed class Tally
    {
        public int Id { get; init; }

        public int Count { get; set; }
    }

    private sealed class CommitWatch : DbTransactionInterceptor
    {
        public override Task TransactionCommittedAsync(
            DbTransaction transaction, TransactionEndEventData eventData,
            CancellationToken cancellationToken = default)
        {
            if (eventData.Context is HandlerDatabase { Attempt: { Input.HasInbox: true } attempt })
            {
                attempt.Commit();
            }

            (eventData.Context as HandlerDatabase)?.Committed?.Invoke();
            return Task.CompletedTask;
        }
    }
}
