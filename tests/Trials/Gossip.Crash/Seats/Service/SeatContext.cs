using Gossip.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;

namespace Gossip.Crash;

/// <summary>The tables of one service.</summary>
internal sealed class SeatContext(DbContextOptions<SeatContext> options) : DbContext(options)
{
    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.AddGossipTables();
        modelBuilder.Entity<Row>().ToTable("records");
        modelBuilder.Entity<ScriptRun>().ToTable("runs");
    }

    /// <summary>Its number is not unique, so only the inbox prevents a second row.</summary>
    internal sealed class Row
    {
        public long Id { get; init; }

        public long Number { get; init; }
    }

    /// <summary>A run of a <see cref="SeatScript"/> whose changes were committed.</summary>
    internal sealed class ScriptRun
    {
        public long Id { get; init; }

        public long Script { get; init; }

        public long Run { get; init; }
    }
}
