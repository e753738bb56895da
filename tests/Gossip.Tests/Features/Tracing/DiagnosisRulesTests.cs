using Gossip.Actors.Diagnosis;
using Gossip.Actors.Features.Tracing.Diagnosis;
using Gossip.Actors.Platform.Telemetry;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Peers;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Diagnosis;

/// <summary>Does each rule name its cause, from what nodes report?</summary>
[Row("F6")]
public sealed class DiagnosisRulesTests
{
    private static readonly Did Here = Some.Author(1);
    private static readonly Did There = Some.Author(2);
    private static readonly Dot Slot = new(Some.Log(1), 5);
    private static readonly EntryTrace Held = In(EntryState.Delivered);
    private static readonly PolicyView Members = new(Here, new(), [], true, true, null);

    private static readonly Dictionary<string, DiagnosisFacts> Causes = new()
    {
        ["Q1"] = Facts(new(EntryState.Unknown), new(EntryState.Unknown)),
        ["Q3"] = Facts(Held, Held) with { WrongTopic = new("olds") },
        ["A4"] = Facts(Past(), Past()) with { LogEnd = "fork" },
        ["A6"] = Facts(Past(), Past()) with { LogEnd = "revocation" },
        ["H1"] = Facts(Lacks(4), Lacks(0)),
        ["H2"] = Facts(In(EntryState.Forgotten), Lacks(0)),
        ["H3"] = Facts(new(EntryState.Failed) { Fault = "store-io" }, Lacks(0)),
        ["P1"] = Facts(Held, new(EntryState.NotConnected)) with { Peer = Peer("b:1") },
        ["P2"] = Facts(Held, new(EntryState.NotConnected)),
        ["P12"] = Facts(Held, new(EntryState.NotConnected)) with
        {
            Peer = Peer("b:1") with
            {
                Reputation = PeerReputation.Unknown with
                {
                    Level = ReputationLevel.Blocked,
                    Blocked = "noisy",
                },
            },
        },
        ["P5"] = Unconnected(PeerProblemKind.WrongNetwork),
        ["P6"] = Unconnected(PeerProblemKind.DifferentSecret),
        ["P11"] = Unconnected(PeerProblemKind.Stalled),
        ["P14"] = Unconnected(PeerProblemKind.BarredByPeer),
        ["P15"] = Unconnected(PeerProblemKind.Outdated),
        ["P13"] = Facts(Held, new(EntryState.OutOfScope)),
        ["S1"] = Facts(Held, new(EntryState.NotShared)),
        ["S5"] = Facts(Held, new(EntryState.NotShared)) with
        {
            MayRead = false,
            Policy = Members,
        },
        ["S6"] = Facts(Held, new(EntryState.NotShared)) with
        {
            MayRead = false,
            Policy = Members with { Terms = new() { Kind = TopicKind.TrustGated } },
        },
        ["S8"] = Facts(Held, new(EntryState.NotShared)) with
        {
            MayRead = false,
            Policy = Members with { Owner = null, Problem = "The policy has not come yet" },
        },
        ["S10"] = Facts(Held, In(EntryState.NotAdmitted)),
        ["V1"] = Facts(Held, Refused("payload-mismatch")),
        ["V2"] = Facts(Held, Refused("signature-wrong")),
        ["V6"] = Facts(Held, Refused("header-malformed")),
        ["W1"] = Facts(Held, new(EntryState.Failed) { Fault = "store-full" }),
        ["W2"] = Facts(Held, new(EntryState.Failed) { Fault = "store-io" }),
        ["K2"] = Facts(Held, new(EntryState.Failed) { Fault = "topic-busy" }),
        ["W4"] = Facts(Held, In(EntryState.Forgotten)),
        ["W5"] = Facts(Held, In(EntryState.Lost)),
        ["N1"] = Facts(Held, Held) with { ParkedActor = "counter" },
        ["N2"] = Facts(Held, In(EntryState.Waiting) with { WaitsFor = new(Some.Log(3), 1) }),
        ["Q7"] = Facts(Held, Lacks(4)),
        ["K5"] = Facts(Held, new(EntryState.NotSupported)),
        ["K7"] = Facts(Held, new(EntryState.NotAnswered)),
    };

    public static TheoryData<string> Codes => [.. DiagnosisRules.All.Select(r => r.Code)];

    [Theory]
    [MemberData(nameof(Codes))]
    public void Each_cause_is_named_first_with_evidence(string code)
    {
        var found = DiagnosisRule.Diagnose(Causes[code]);

        Assert.True(found.Findings.Length > 0, $"{code} is not found");
        Assert.Equal(code, found.Findings[0].Code);
        Assert.NotEmpty(found.Findings[0].Evidence);
        Assert.Equal(
            code is "K5" or "K7" ? DiagnosisVerdict.Unknown : DiagnosisVerdict.CauseFound,
            found.Verdict);
        Assert.Contains($"| {code} |", SourceTree.Read("docs/reference/diagnosing.md"));
    }

    [Theory]
    [InlineData("H1")]
    [InlineData("N2")]
    public void A_missing_entry_is_named_with_the_command_that_skips_it(string code)
    {
        var facts = Causes[code];
        var missing = facts.Theirs.WaitsFor ?? facts.Route.Dot!.Value;

        Assert.EndsWith(
            ShellCommand.Format(
                "gossip topics skip", ["news", missing.Name]),
            DiagnosisRule.Diagnose(facts).Findings[0].Evidence);
    }

    [Fact]
    public void A_node_that_has_the_entry_is_called_healthy()
    {
        var found = DiagnosisRule.Diagnose(Facts(Held, Held));

        Assert.Equal(DiagnosisVerdict.Delivered, found.Verdict);
        Assert.Empty(found.Findings);
        Assert.All(found.Stages.Values, state => Assert.Equal(StageState.Ok, state));
    }

    [Fact]
    public void Two_causes_are_both_named_in_the_order_of_the_stages()
    {
        var found = DiagnosisRule.Diagnose(
            Causes["P12"] with { MayRead = false, Policy = Members });

        Assert.Equal(["P12", "S5"], found.Findings.Select(f => f.Code));
        Assert.Equal(StageState.Failed, found.Stages[DiagnosisStage.Access]);
        Assert.Equal(StageState.Unknown, found.Stages[DiagnosisStage.Delivery]);
        Assert.Equal(StageState.Ok, found.Stages[DiagnosisStage.Holder]);
    }

    private static DiagnosisFacts Facts(EntryTrace mine, EntryTrace theirs) => new(
        Here, There,
        new(new("news"), Some.Id(5), mine.Dot, [new(Here, mine)]),
        theirs);

    private static EntryTrace In(EntryState state) => new(state) { Dot = Slot, Log = Row(9) };

    private static EntryTrace Past() =>
        In(EntryState.PastEnd) with { Log = Row(4) with { ClosedAt = 5 } };

    private static EntryTrace Lacks(long head) =>
        new(EntryState.Missing) { Dot = Slot, Log = head == 0 ? null : Row(head) };

    private static EntryTrace Refused(string code) =>
        Lacks(4) with { Refusal = new(code, Here, 1) };

    private static LogDigest Row(long head) => new(
        Slot.Log, new(1, head, IntervalSet.Empty), 7, null, 7);

    private static DiagnosisFacts Unconnected(PeerProblemKind kind) =>
        Facts(Held, new(EntryState.NotConnected)) with { Problems = [new(There, "b:1", kind)] };

    private static PeerView Peer(string address) =>
        new($"{There}", address, "waiting", 0, 3, 0, "connection refused");
}
