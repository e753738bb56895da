using System.Diagnostics;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore.Trials;

/// <summary>Keeps a transaction open while later ones are committed and published.</summary>
internal static class LateCommit
{
    public static async Task<string> RunAsync(Shop shop, int seconds)
    {
        var app = await shop.StartAsync();
        await using var db = app.Open();
        if (db.Database.IsSqlite())
        {
            throw new NotSupportedException("SQLite has one writer at a time. Use --postgres.");
        }

        await using var transaction = await db.Database.BeginTransactionAsync();
        db.Publish("orders", "late");
        await db.SaveChangesAsync();

        var others = 0;
        var watch = Stopwatch.StartNew();
        for (; others == 0 || watch.Elapsed.TotalSeconds < seconds; others++)
        {
            await app.SaveAsync("other");
            await shop.WaitForRowsAsync(0);
        }

        await transaction.CommitAsync();
        var messages = await app.ReadAsync<string>(others + 1);
        return $"Message {messages.Count} is '{messages[^1].Value}'.";
    }
}
