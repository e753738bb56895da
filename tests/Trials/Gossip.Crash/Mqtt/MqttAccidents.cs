namespace Gossip.Crash;

/// <summary>
/// Pauses, partitions and restores the nodes. At each stage of an accident, the devices write a
/// retained value and make a subscription. Nothing is written to those names afterwards, so a
/// wrong value stays until the audit.
/// </summary>
internal sealed class MqttAccidents(MqttRig rig, MqttProbe probe, Action<string> note)
{
    /// <summary>How long a device waits for a paused node. Its length does not matter.</summary>
    private static readonly TimeSpan DevicePatience = TimeSpan.FromMilliseconds(300);

    /// <summary>Longer than the time for which a listener waits for a peer at its start.</summary>
    private static readonly TimeSpan LongestIsolation = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, string> _current = [];
    private readonly List<(MqttDevice Device, string Name)> _subscriptions = [];
    private readonly List<(MqttDevice Device, Task Answer)> _requests = [];
    private int _number;

    public int Pauses { get; private set; }

    public int Partitions { get; private set; }

    public int Restores { get; private set; }

    public async Task PrepareAsync()
    {
        foreach (var device in rig.Devices)
        {
            _current[$"status/{device.Index}"] = "online";
            _requests.Add((device, device.SubscribeAsync("status/+")));
            _requests.Add((device, device.SubscribeAsync("value/#")));
        }

        await WaitForAnswersAsync(rig.Devices);
        await Task.WhenAll(rig.Nodes.Select(probe.WaitForCopyAsync));
        foreach (var node in rig.Nodes)
        {
            await node.PauseAsync();
            await node.TakeSnapshotAsync();
            await node.ResumeAsync();
        }
    }

    public async Task CauseNextAsync()
    {
        var node = rig.Nodes[rig.Random.Next(2)];
        _number++;
        await ActAsync(rig.Devices, "before");
        await ((_number % 3) switch
        {
            1 => PartitionAsync(),
            2 => RestoreAsync(node),
            _ => PauseAsync(node),
        });
    }

    /// <summary>Adds the subscriptions and values that are wrong at the end to a report.</summary>
    public async Task<MqttReport> AuditAsync(MqttReport report)
    {
        await WaitForAnswersAsync(rig.Devices);
        await Task.WhenAll(rig.Nodes.Select(probe.WaitForCopyAsync));
        await probe.PublishAsync(rig.Nodes[0], _subscriptions.Select(made => made.Name));
        string[] dead = [], stale = [];
        await rig.WaitUntilAsync(async () =>
        {
            dead = [.. _subscriptions.Where(made => !made.Device.Values.ContainsKey(made.Name))
                .Select(made => $"The subscription {made.Name} got nothing.")];
            stale = await FindStaleValuesAsync();
            return dead.Length + stale.Length == 0;
        });
        Array.ForEach([.. dead, .. stale], note);
        return report with
        {
            Partitions = Partitions,
            Pauses = Pauses,
            Restores = Restores,
            DeadSubscriptions = dead.Length,
            StaleValues = stale.Length,
        };
    }

    private async Task<string[]> FindStaleValuesAsync()
    {
        List<(string Name, IReadOnlyDictionary<string, string> Values)> holders =
            [.. rig.Devices.Select(device => ($"device {device.Index}", device.Values))];
        foreach (var (index, node) in rig.Nodes.Index())
        {
            holders.Add(($"node {index}", await probe.ReadRetainedAsync(node, "#")));
        }

        return
        [
            .. from holder in holders
               from current in _current
               let held = holder.Values.GetValueOrDefault(current.Key)
               where held != current.Value
               group $"{holder.Name} holds '{held}'" by current into wrong
               select $"{wrong.Key.Key} is '{wrong.Key.Value}', but {string.Join(", ", wrong)}.",
        ];
    }

    private async Task PartitionAsync()
    {
        Partitions++;
        rig.Partition();
        await ActAsync(rig.Devices, "partitioned");
        await rig.MoveDevicesAsync();
        await ActAsync(rig.Devices, "crossed");
        await rig.ProlongFaultAsync();
        rig.Heal();
    }

    /// <summary>
    /// Leaves packets and whole connection attempts in the sockets of a paused node. Most devices
    /// give up there and continue at the other node, and the others wait.
    /// </summary>
    private async Task PauseAsync(MqttNode node)
    {
        Pauses++;
        var impatient = Array.FindAll(rig.Devices, device => (device.Index + Pauses) % 3 != 0);
        await node.PauseAsync();
        await node.TakeSnapshotAsync();
        Act(rig.Devices, "paused");
        await rig.DelayAsync(DevicePatience);
        foreach (var device in impatient.Where(device => device.Node != node.Address))
        {
            device.MoveToOtherNode();
        }

        await WaitForAnswersAsync(impatient, paused: node);
        Act(impatient, "elsewhere");
        await WaitForAnswersAsync(impatient, paused: node);
        await rig.ProlongFaultAsync();
        await node.ResumeAsync();
    }

    /// <summary>Starts a node from its snapshot, and lets it meet devices before its peer.
    /// </summary>
    private async Task RestoreAsync(MqttNode node)
    {
        Restores++;

        // What only this node holds would be destroyed with its directory, which is no fault.
        await rig.StopLoadAsync();
        await probe.WaitForCopyAsync(node);
        node.Kill();
        rig.StartLoad();
        await node.RestoreAsync();
        rig.Partition();
        var starting = rig.StartAsync(node);
        await ActAsync(rig.Devices, "down");
        await Task.WhenAny(starting, rig.DelayAsync(LongestIsolation));
        Array.ForEach(rig.Random.GetItems(rig.Devices, 6), device => device.MoveToOtherNode());
        Act(rig.Devices, "restored");
        await rig.DelayAsync(MqttNode.NodeTimeout);
        rig.Heal();
        await starting;
    }

    private Task ActAsync(MqttDevice[] devices, string stage)
    {
        Act(devices, stage);
        return WaitForAnswersAsync(devices);
    }

    private void Act(MqttDevice[] devices, string stage)
    {
        foreach (var device in devices)
        {
            var value = $"value/{_number}/{device.Index}";
            var subscription = $"command/{_number}/{device.Index}/{stage}";
            _current[value] = stage;
            _subscriptions.Add((device, subscription));
            _requests.Add((device, device.RetainAsync(value, stage)));
            _requests.Add((device, device.SubscribeAsync(subscription)));
        }
    }

    /// <summary>Waits for the devices' answers, and makes them give up at a paused node.</summary>
    private Task WaitForAnswersAsync(MqttDevice[] devices, MqttNode? paused = null) =>
        rig.RequireAsync(
            async () =>
            {
                if (paused is not null)
                {
                    await GiveUpAsync(devices, paused);
                }

                _requests.RemoveAll(request => request.Answer.IsCompleted);
                return !_requests.Exists(request => devices.Contains(request.Device));
            },
            "get an answer");

    private async Task GiveUpAsync(MqttDevice[] devices, MqttNode paused)
    {
        await rig.DelayAsync(DevicePatience);
        foreach (var device in devices.Where(device => device.Node == paused.Address))
        {
            device.GiveUp();
        }
    }
}
