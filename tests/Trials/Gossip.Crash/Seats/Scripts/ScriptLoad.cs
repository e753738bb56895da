using System.Collections.Concurrent;
using System.Text.Json;
using static Gossip.Crash.SeatLayout;

namespace Gossip.Crash;

/// <summary>
/// Sends seeded scripts to the shop's handlers. The scripts of a series follow each other and share
/// a delay key, so that one handler cancels or replaces the timer of another.
/// </summary>
internal sealed class ScriptLoad(SeatRig rig, Random seeds) : SeatLoad(rig, seeds)
{
    /// <summary>Ends each script. Its arrival shows that the relay has got that far.</summary>
    public static readonly SeatStep LastRow =
        new(SeatAction.Publish) { UsesContext = true, Label = -1, Varies = true };

    /// <summary>Another holder publishes a timer up to 5 seconds after its due time.</summary>
    private static readonly TimeSpan TakeOver = TimeSpan.FromSeconds(6);

    /// <summary>How long after its call a row or a timer may still be on its way.</summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromMinutes(1);

    private static readonly SeatAction[] Actions =
    [
        SeatAction.Publish, SeatAction.Publish, SeatAction.Publish, SeatAction.SetTimer,
        SeatAction.CancelTimer, SeatAction.Save,
    ];

    private static readonly SeatInbox[] Inboxes =
    [
        SeatInbox.None, SeatInbox.None, SeatInbox.UseInbox, SeatInbox.UseInbox,
        SeatInbox.HandleOnce,
    ];

    private readonly ConcurrentQueue<(TimeSpan Began, SeatScript[] Scripts)> _series = [];
    private List<(ScriptAudit.Verdict Verdict, bool MayBeLost)> _verdicts = [];

    public override bool IsWarm => Ledger.Handled.Any(each => each.Topic == InboxScripts);

    public static SeatLedger.Handling? FindHandling(SeatRig rig, SeatScript script) =>
        rig.Ledger.FindFirst(new(Shop, TopicOf(script), script.Number));

    public override Task RunAsync(CancellationToken end) => Task.WhenAll(
        RepeatAsync(0.7, random => SendAsync(DrawSeries(random), random, end), end),
        RepeatAsync(0.3, random => CancelAcrossUpgradeAsync(random, end), end));

    public override async Task<IEnumerable<string>> FindUnmetAsync(TimeSpan dueBy)
    {
        if (dueBy != TimeSpan.MaxValue)
        {
            return [];
        }

        var (now, audit) = (SeatClock.Now, await ScriptAudit.ReadAsync(Rig));
        List<string> unmet = [];
        _verdicts = [];
        foreach (var (began, scripts) in _series)
        {
            var last = scripts.SelectMany(audit.CallsOf).Select(c => c.Due).Append(began).Max();
            var mayBeLost = Rig.Timeline.MayBeLost(new(began, last + Aftermath));
            _verdicts.AddRange(audit.Judge(scripts).Select(verdict => (verdict, mayBeLost)));
            if (now < last + TakeOver)
            {
                unmet.Add($"an output of script {scripts[0].Number} can still arrive");
            }
        }

        return unmet.Concat(
            from each in _verdicts
            where each.Verdict.Count < each.Verdict.Min && !each.MayBeLost
            select $"{each.Verdict.Subject} is missing");
    }

    /// <summary>Reports what the last audit has found.</summary>
    public override Task JudgeAsync()
    {
        foreach (var ((check, count, min, max, subject), mayBeLost) in _verdicts)
        {
            if (min == 0 && max > 0 && count <= max)
            {
                Checks.Excuse(check);
                continue;
            }

            Checks.JudgeUnlessLost(
                check, min <= count && count <= max, mayBeLost,
                $"{count} instead of {(count < min ? min : max)}: {subject}");
        }

        return Task.CompletedTask;
    }

    private static string TopicOf(SeatScript script) =>
        script.Inbox == SeatInbox.UseInbox ? InboxScripts : Scripts;

    private static SeatStep DrawStep(Random random, SeatAction action, int index)
    {
        var usesContext = random.Next(2) == 0;
        return new(action)
        {
            UsesContext = usesContext,

            // Only plain outputs that take the same way can be equal.
            Label = action == SeatAction.Publish
                ? random.Next(2) + (usesContext ? 2 : 0)
                : 4 + index,
            Varies = random.Next(2) == 0,
            IsOptional = random.Next(4) == 0,
            Delay = TimeSpan.FromSeconds(action == SeatAction.SetTimer ? random.Next(6, 15) : 0),
        };
    }

    private SeatScript[] DrawSeries(Random random)
    {
        var key = $"{Ledger.NextNumber()}";
        return [.. Enumerable.Range(0, random.Next(1, 4)).Select(Draw)];

        SeatScript Draw(int place)
        {
            SeatAction[] actions =
            [
                place == 0 || random.Next(2) == 0 ? SeatAction.SetTimer : SeatAction.CancelTimer,
                .. random.GetItems(Actions, random.Next(4)),
            ];
            random.Shuffle(actions);
            var inbox = Inboxes[random.Next(Inboxes.Length)];
            return Create(key, inbox, [.. actions.Select((a, i) => DrawStep(random, a, i))]) with
            {
                Retry = (SeatRetry)random.Next(3),
                Seed = random.Next(),
                Failures = random.Next(3),
                FailsLate = random.Next(8) == 0,
            };
        }
    }

    private SeatScript Create(string key, SeatInbox inbox, SeatStep[] steps)
    {
        SeatStep[] save = inbox == SeatInbox.None ? [new(SeatAction.Save)] : [];
        return new(Ledger.NextNumber(), key, [.. steps, LastRow, .. save]) { Inbox = inbox };
    }

    /// <summary>
    /// The drawn series rarely let an old handler set a timer that a new one cancels inside the
    /// inbox, so this tries it again and again while the upgrade lasts.
    /// </summary>
    private async Task CancelAcrossUpgradeAsync(Random random, CancellationToken end)
    {
        if (!Rig.Fleet.StartsOld && Rig.Fleet.Running.Any(ScriptAudit.IsOldShop))
        {
            var key = $"{Ledger.NextNumber()}";
            SeatStep set = new(SeatAction.SetTimer) { Delay = TimeSpan.FromSeconds(20) };
            SeatScript[] scripts =
            [
                Create(key, SeatInbox.UseInbox, [set]),
                Create(key, SeatInbox.UseInbox, [new(SeatAction.CancelTimer)]),
            ];
            await SendAsync(scripts, random, end, pauseMax: 12);
        }
    }

    private async Task SendAsync(
        SeatScript[] scripts, Random random, CancellationToken end, double pauseMax = 2)
    {
        _series.Enqueue((SeatClock.Now, scripts));
        foreach (var script in scripts.TakeWhile(_ => !end.IsCancellationRequested))
        {
            var (topic, began) = (TopicOf(script), SeatClock.Now);
            if (!await TryAsync(Shop, $"script {topic} {JsonSerializer.Serialize(script)}", random))
            {
                return;
            }

            Ledger.Owe(topic, script.Number, began);
            while (FindHandling(Rig, script) is null && !end.IsCancellationRequested)
            {
                await Rig.PauseAsync(0.05);
            }

            // Without a pause, the next script races with the relay.
            await Rig.PauseAsync(random, 0, random.Next(3) == 0 ? 0 : pauseMax);
        }
    }
}
