using Gossip.Tests.Storage;

namespace Gossip.Crash;

/// <summary>Performs the faults of a <see cref="SeatRun"/>. Each leaves three instances.</summary>
internal sealed class SeatFaults(
    SeatService service, SeatAudit audit, SeatLedger ledger, PostgresServer server, Random random)
{
    public const int Instances = 3;

    /// <summary>Chooses an order in which every kind occurs once before any is repeated.</summary>
    public static SeatFault[] Plan(int count, int seed)
    {
        var (order, kinds) = (new Random(seed), Enum.GetValues<SeatFault>());
        List<SeatFault> plan = [];
        while (plan.Count < count)
        {
            order.Shuffle(kinds);
            plan.AddRange(kinds);
        }

        return [.. plan.Take(count)];
    }

    public async Task PerformAsync(SeatFault fault, CancellationToken stop)
    {
        await PauseAsync(stop);
        var instances = service.Running;
        random.Shuffle(instances);
        var startsFirst = random.Next(2) == 0;
        await (fault switch
        {
            SeatFault.RollingDeployment => RollAsync(instances, startsFirst, stop),
            SeatFault.DeploymentAtOnce => ReplaceAsync(instances, startsFirst, stop),
            SeatFault.ScaleToZero => ScaleToZeroAsync(instances, stop),
            SeatFault.KillOfAll => KillAsync(instances, stop),
            SeatFault.Freeze => FreezeAsync(instances[0], startsFirst, stop),
            SeatFault.DatabaseRestart => RestartDatabaseAsync(stop),
            _ => throw new ArgumentOutOfRangeException(nameof(fault)),
        });
    }

    private async Task RollAsync(SeatInstance[] old, bool startsFirst, CancellationToken stop)
    {
        foreach (var instance in old)
        {
            await ReplaceAsync([instance], startsFirst, stop);
        }
    }

    private async Task ReplaceAsync(SeatInstance[] old, bool startsFirst, CancellationToken stop)
    {
        await service.StartAsync(startsFirst ? old.Length : 0, stop);
        await service.StopAsync(old, stop);
        await service.StartAsync(startsFirst ? 0 : old.Length, stop);
    }

    private async Task ScaleToZeroAsync(SeatInstance[] old, CancellationToken stop)
    {
        await service.StopAsync(old[1..], stop);
        await audit.CheckAsync(stop);
        await PauseAsync(stop);
        await service.StopAsync(old[..1], stop);
        await PauseAsync(stop);
        await service.StartAsync(Instances, stop);
    }

    private async Task KillAsync(SeatInstance[] old, CancellationToken stop)
    {
        Array.ForEach(old, instance => instance.Kill());
        await Task.WhenAll(old.Select(instance => instance.Exit));
        await service.StartAsync(1, stop);
        await audit.CheckAsync(stop);
        await service.StartAsync(Instances - 1, stop);
    }

    /// <summary>The seat is taken by the new instance, or by one that reads it.</summary>
    private async Task FreezeAsync(SeatInstance frozen, bool startsFirst, CancellationToken stop)
    {
        var taking = await ReadTakingAsync(frozen);
        await frozen.FreezeAsync();
        await service.StartAsync(startsFirst ? 1 : 0, stop);
        await service.UntilAsync(
            async () => await ReadTakingAsync(frozen) == taking
                ? $"the frozen {frozen} still has its seat"
                : null,
            stop);
        await service.StartAsync(startsFirst ? 0 : 1, stop);

        // The call waits in the pipe, and so races with the instance's discovery of its loss.
        var publish = frozen.CallAsync($"publish {ledger.NextNumber()}");
        await frozen.ResumeAsync();
        await service.ExpectExitAsync(frozen, code: 1, stop);
        if (await publish is not null)
        {
            throw new SeatTrialException($"{frozen} has acknowledged a message without a seat");
        }
    }

    private async Task RestartDatabaseAsync(CancellationToken stop)
    {
        await server.KillAsync();

        // A cancellation must not leave the server stopped, because its disposal stops it again.
        await PauseAsync(CancellationToken.None);
        await server.StartAsync();
        foreach (var instance in service.Running)
        {
            await service.UntilAsync(() => FindRefusalAsync(instance, stop), stop);
        }
    }

    private async Task<string?> FindRefusalAsync(SeatInstance instance, CancellationToken stop)
    {
        var number = ledger.NextNumber();
        if (await instance.CallAsync($"publish {number}")
            .WaitAsync(SeatRun.Deadline, TimeProvider.System, stop) is null)
        {
            return $"{instance} cannot publish";
        }

        ledger.RecordMessage(number, TimeSpan.Zero);
        return null;
    }

    private async Task<long> ReadTakingAsync(SeatInstance instance) =>
        (long)(await PostgresServer.QueryAsync(
            server.DefaultDatabase,
            $"SELECT number FROM gossip_seats.seats WHERE did = '{instance.Did}'"))!;

    private Task PauseAsync(CancellationToken stop) =>
        Task.Delay(TimeSpan.FromSeconds(3 * random.NextDouble()), TimeProvider.System, stop);
}
