namespace Gossip.Crash;

/// <summary>
/// Kills and partitions two nodes while MQTT devices publish and move between them. Afterwards,
/// each device must have every acknowledged message, and its retained status must be "online".
/// </summary>
internal sealed class MqttRun(int faults, int rate, int seed, Action<string> note)
{
    private int _kills;
    private int _partitions;

    /// <summary>The devices use clean sessions, so the ledger must find messages missing.</summary>
    public bool IsControl { get; init; }

    /// <summary>The faults are those of <see cref="MqttAccidents"/>, with its checks.</summary>
    public bool HasAccidents { get; init; }

    public async Task<MqttReport> RunAsync(CancellationToken stop)
    {
        await using var rig = new MqttRig(rate, seed, isPersistent: !IsControl, note, stop);
        var probe = new MqttProbe(rig);
        await rig.StartAsync();
        if (!HasAccidents)
        {
            await CauseFaultsAsync(rig, fault => fault % 2 == 1 ? PartitionAsync(rig)
                : fault % 10 == 4 ? KillBothAsync(rig)
                : KillAsync(rig, rig.Nodes[rig.Random.Next(2)]));
            return await AuditAsync(rig, probe);
        }

        var accidents = new MqttAccidents(rig, probe, note);
        await accidents.PrepareAsync();
        await CauseFaultsAsync(rig, _ => accidents.CauseNextAsync());
        return await accidents.AuditAsync(await AuditAsync(rig, probe));
    }

    private async Task CauseFaultsAsync(MqttRig rig, Func<int, Task> cause)
    {
        rig.StartLoad();
        await rig.WaitForProgressAsync();
        for (var fault = 0; fault < faults; fault++)
        {
            // The other faults begin while the nodes are still recovering from the previous one.
            if (fault % 3 == 0)
            {
                await WaitForDeliveriesAsync(rig);
            }

            note($"fault {fault + 1} of {faults}: {rig.Ledger.Acknowledged} acknowledged");
            await cause(fault);
            await rig.MoveDevicesAsync();
        }

        await rig.StopLoadAsync();
    }

    private async Task KillAsync(MqttRig rig, MqttNode node)
    {
        _kills++;
        node.Kill();
        await rig.WaitForProgressAsync();
        await rig.ProlongFaultAsync();
        await rig.StartAsync(node);
    }

    private Task KillBothAsync(MqttRig rig)
    {
        _kills += rig.Nodes.Length;
        Array.ForEach(rig.Nodes, node => node.Kill());
        return Task.WhenAll(rig.Nodes.Select(rig.StartAsync));
    }

    private async Task PartitionAsync(MqttRig rig)
    {
        _partitions++;
        rig.Partition();
        await rig.WaitForProgressAsync();
        await rig.MoveDevicesAsync();
        await rig.ProlongFaultAsync();
        rig.Heal();
    }

    private async Task WaitForDeliveriesAsync(MqttRig rig)
    {
        var now = rig.Ledger.NextNumber();
        await rig.WaitUntilAsync(
            () => Task.FromResult(IsControl || rig.Ledger.CountMissing(before: now) == 0));
    }

    private async Task<MqttReport> AuditAsync(MqttRig rig, MqttProbe probe)
    {
        await WaitForDeliveriesAsync(rig);

        // A will that is still due must get its chance to overwrite a status.
        await rig.DelayAsync(MqttNode.NodeTimeout * 2);
        var notOnline = 0;
        await rig.WaitUntilAsync(AreAllOnlineAsync);
        return new(rig.Devices.Length, _kills, _partitions)
        {
            Connects = rig.Devices.Sum(device => device.Connects),
            Acknowledged = rig.Ledger.Acknowledged,
            Missing = rig.Ledger.CountMissing(),
            Repeated = rig.Ledger.Repeated,
            SessionsLost = rig.Devices.Sum(device => device.SessionsLost),
            NotOnline = notOnline,
        };

        async Task<bool> AreAllOnlineAsync()
        {
            var statuses = await Task.WhenAll(
                rig.Nodes.Select(node => probe.ReadRetainedAsync(node, "status/+")));
            notOnline = statuses.Sum(
                held => rig.Devices.Length - held.Values.Count(status => status == "online"));
            return notOnline == 0;
        }
    }
}
