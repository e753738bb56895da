using Gossip.Actors.Hosting;
using Gossip.Tests;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.EntityFrameworkCore.Tests;

/// <summary>A block that an execution strategy repeats begins as its first run did.</summary>
[Slow]
[Row("G54")]
public sealed class RepeatedBlockTests : IAsyncLifetime
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gossip-blocks-");
    private IHost _host = null!;

    public async Task InitializeAsync()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddGossipMessages();
        builder.Services.AddGossipOutbox<Library>().AddDbContextFactory<Library>(db => db.UseSqlite(
            $"Data Source={Path.Combine(_folder.FullName, "library.db")}",
            sqlite => sqlite.ExecutionStrategy(parts => new RetryAtOnce(parts))));
        _host = builder.Build();
        await using var db = Open();
        await db.Database.EnsureCreatedAsync();
        db.Add(new Shelf { Name = "old", Books = [new() { Title = "kept", Tags = [new()] }] });
        await db.SaveChangesAsync();
    }

    public Task DisposeAsync()
    {
        using (var db = Open())
        {
            SqliteConnection.ClearPool((SqliteConnection)db.Database.GetDbConnection());
        }

        _host.Dispose();
        _folder.Delete(recursive: true);
        return Task.CompletedTask;
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Only_the_last_run_is_saved_although_the_runs_differ(bool failsAfterSave)
    {
        await using var db = Open();
        var shelf = await db.Set<Shelf>().Include(each => each.Books).SingleAsync();
        var runs = 0;

        await db.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
        {
            await using var transaction = await db.Database.BeginTransactionAsync();
            shelf.Visits++;
            shelf.Notes.Add("visited");
            shelf.Books.Add(new() { Title = $"run {++runs}" });
            db.Publish("books", $"run {runs}");
            await (runs < 3 && !failsAfterSave ? throw new IOException() : db.SaveChangesAsync());
            await (runs < 3 ? throw new IOException() : transaction.CommitAsync());
        });

        Assert.Equal("old 1 visited  [kept 1, run 3 0]", await DescribeAsync());
        Assert.Equal(["run 3"], await ListMessagesAsync());
    }

    [Fact]
    public async Task The_changes_from_before_the_block_are_saved_once()
    {
        await using var db = Open();
        var old = await db.Set<Shelf>().Include(each => each.Books).ThenInclude(book => book.Tags)
            .SingleAsync();
        var kept = old.Books[0];
        var fresh = new Shelf { Name = "new", Place = new() { Room = "hall" }, Books = [kept] };
        fresh.Books.Add(new() { Title = "added", Tags = [kept.Tags[0], new()] });
        db.Add(fresh);
        db.ChangeTracker.DetectChanges();
        db.Remove(old);
        db.Publish("books", "before");
        var runs = 0;

        db.Database.CreateExecutionStrategy().Execute(() =>
        {
            Assert.Equal(0, fresh.Id);
            using var transaction = db.Database.BeginTransaction();
            db.SaveChanges();
            (++runs < 3 ? throw new IOException() : transaction).Commit();
        });

        Assert.Equal("new 0  hall [added 2, kept 1]", await DescribeAsync());
        Assert.Equal(2, await db.Set<Tag>().CountAsync());
        Assert.Equal(["before"], await ListMessagesAsync());
    }

    [Fact]
    public async Task What_a_failed_run_has_committed_is_not_saved_again()
    {
        await using var db = Open();
        db.Publish("books", "before");
        var runs = 0;

        await db.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
        {
            await db.SaveChangesAsync();
            db.Publish("books", $"run {++runs}");
            await (runs < 2 ? throw new IOException() : db.SaveChangesAsync());
        });

        Assert.Equal(["before", "run 2"], await ListMessagesAsync());
    }

    private Library Open() =>
        _host.Services.GetRequiredService<IDbContextFactory<Library>>().CreateDbContext();

    private async Task<string> DescribeAsync()
    {
        await using var db = Open();
        var shelf = await db.Set<Shelf>().Include(each => each.Books)
            .ThenInclude(book => book.Tags).SingleAsync();
        var books = shelf.Books.Select(book => $"{book.Title} {book.Tags.Count}").Order();
        return $"{shelf.Name} {shelf.Visits} {string.Join('+', shelf.Notes)} {shelf.Place?.Room} "
            + $"[{string.Join(", ", books)}]";
    }

    private async Task<IEnumerable<string>> ListMessagesAsync()
    {
        await using var db = Open();
        var rows = await db.Set<OutboxMessage>().OrderBy(row => row.Id).ToListAsync();
        return rows.Select(row => System.Text.Encoding.UTF8.GetString(row.Data));
    }

    internal sealed class Library(DbContextOptions<Library> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            modelBuilder.AddGossipTables().Entity<Shelf>().OwnsOne(shelf => shelf.Place);
            modelBuilder.Entity<Book>().HasMany(book => book.Tags).WithMany();
        }
    }

    internal sealed class Shelf
    {
        public int Id { get; init; }

        public required string Name { get; init; }

        public int Visits { get; set; }

        public List<string> Notes { get; init; } = [];

        public Place? Place { get; init; }

        public List<Book> Books { get; init; } = [];
    }

    internal sealed class Place
    {
        public required string Room { get; init; }
    }

    internal sealed class Book
    {
        public int Id { get; init; }

        public required string Title { get; init; }

        public List<Tag> Tags { get; init; } = [];
    }

    internal sealed class Tag
    {
        public int Id { get; init; }
    }

    internal sealed class RetryAtOnce(ExecutionStrategyDependencies parts)
        : ExecutionStrategy(parts, 5, TimeSpan.Zero)
    {
        protected override bool ShouldRetryOn(Exception exception) => exception is IOException;
    }
}
