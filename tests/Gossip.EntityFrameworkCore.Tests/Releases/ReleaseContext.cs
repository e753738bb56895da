using Gossip.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;

namespace Gossip.Tests.Releases;

/// <summary>
/// The database of the application in the hub fixtures. Each provider needs migrations of its own,
/// and EF Core finds them by the class of the context.
/// </summary>
internal abstract class ReleaseContext(DbContextOptions options) : DbContext(options)
{
    protected override void OnModelCreating(ModelBuilder modelBuilder) =>
        modelBuilder.AddGossipTables();
}

internal sealed class SqliteReleaseContext(DbContextOptions<SqliteReleaseContext> options)
    : ReleaseContext(options);

internal sealed class PostgresReleaseContext(DbContextOptions<PostgresReleaseContext> options)
    : ReleaseContext(options);
