using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore.Trials;

/// <summary>
/// Three processes place and handle orders in one database. They are killed at random, lose the
/// database after a third of the kills, and lose each other after two thirds.
/// </summary>
internal sealed class KillTrial(Shop shop, List<Forwarder> links, List<InstanceProcess> instances)
{
    public static async Task<KillReport> RunAsync(Shop shop, int kills)
    {
        var random = new Random(kills);
        var links = Ports.Find(3).Select(port => new Forwarder($"127.0.0.1:{port}"))
            .ToList();
        var instances = links.Select((link, i) => new InstanceProcess(
        [
            shop.ImpatientConnection, shop.PathOf($"process{i}"), link.Target, link.Address,
            .. links.Except([link]).Select(other => other.Address),
        ])).ToList();
        try
        {
            var trial = new KillTrial(shop, links, instances);
            await trial.DisturbAsync(kills, random);
            await trial.SettleAsync();
            return await KillReport.ReadAsync(shop, kills, instances);
        }
        finally
        {
            await Task.WhenAll(instances.Select(instance => instance.KillAsync()));
            links.ForEach(link => link.Dispose());
        }
    }

    private static Task PauseAsync(double seconds) =>
        Task.Delay(TimeSpan.FromSeconds(seconds), TimeProvider.System);

    private async Task DisturbAsync(int kills, Random random)
    {
        await ForAllAsync(instance => instance.StartAsync());
        for (var kill = 0; kill < kills; kill++)
        {
            if (kill == kills / 3)
            {
                await shop.InterruptDatabaseAsync(() => Task.WhenAll(
                    PauseAsync(2), ForAllAsync(instance => instance.ExpectAsync("failure"))));
            }

            if (kill == 2 * kills / 3)
            {
                // This outlasts the workers' timeout, so each instance takes over all the work.
                links.ForEach(link => link.Cut());
                await PauseAsync(4);
                links.ForEach(link => link.Heal());
            }

            await PauseAsync(2 * random.NextDouble());
            var victim = instances[random.Next(instances.Count)];
            await victim.KillAsync();
            await victim.StartAsync();
        }
    }

    private async Task SettleAsync()
    {
        await instances[0].ExpectAsync("rollback");
        await ForAllAsync(instance => instance.AdvanceAsync("stopped"));
        await using var db = shop.Open();
        var orders = await db.Orders.CountAsync();
        await Cluster.UntilAsync(
            async () => await db.Letters.CountAsync() >= orders,
            () => $"{orders} orders have {db.Invoices.Count()} invoices and {db.Letters.Count()} "
                + $"letters, and the outbox has {db.Outbox.Count()} rows.");
        await shop.WaitForRowsAsync(0);
        await ForAllAsync(instance => instance.AdvanceAsync("idle"));
    }

    private Task ForAllAsync(Func<InstanceProcess, Task> step) =>
        Task.WhenAll(instances.Select(step));
}
