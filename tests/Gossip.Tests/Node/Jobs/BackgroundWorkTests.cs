using System.Text.RegularExpressions;

namespace Gossip.Tests.Jobs;

/// <summary>
/// Nobody learns of an exception in a task that nobody awaits. Start background work with
/// <c>NodeJobs</c> or <c>PackageJobs</c>, or list the file below with the reason why it is no job.
/// </summary>
[Row("G33")]
public sealed partial class BackgroundWorkTests
{
    private const string Library = "src/Gossip.Actors/";

    /// <summary>Files of the node and its features with their number of unsupervised tasks.
    /// </summary>
    private static readonly (string Reason, (string File, int Count)[] Places)[] Exceptions =
    [
        ("It is an actor's own task, and its failure fails that actor or answers its caller.",
        [
            ("JobActor.cs", 1), ("MachineActor.cs", 2),
            ("PeerBookActor.cs", 1),
            ("ConsumerGroupsActor.cs", 1), ("TopicActorFeed.cs", 2),
        ]),
        ("It is part of a call, whose caller gets its result or its exception.",
        [
            ("PublishAccumulator.cs", 2), ("LatestFollower.cs", 1),
            ("TopicVerifier.cs", 1), ("ActorPersistence.cs", 1),
            ("BackgroundReading.cs", 1), ("CallerWatch.cs", 1),
            ("KeyOrder.cs", 1), ("SharedQuestion.cs", 1),
            ("RequestChannel.cs", 2),
        ]),
        ("It is part of a tunnel or its listener, and ends with it.",
            [("SeatTransport.cs", 1), ("TunnelExchange.cs", 2), ("TunnelTransport.cs", 1)]),
        ("It runs during or after the stop, when jobs have ended.",
        [
            ("NodeLifecycle.cs", 1), ("AkkaShutdown.cs", 1),
            ("TopicActorContext.cs", 1), ("JoinedTopic.cs", 1),
        ]),
        ("It only brings forward what a timer or the next use does in any case.",
        [
            ("PeerWait.cs", 1), ("PublishKeyRecovery.cs", 3),
            ("GroupDirectory.cs", 1), ("GroupDeadLetters.cs", 1),
            ("EntityRegion.Checkpoints.cs", 1),
        ]),
        ("It settles messages, which the next actor gives out again if the call fails.",
            [("BatchRun.cs", 1)]),
        ("It undoes a call that was canceled while the store did not answer.",
        [
            ("WorkerStarter.cs", 1), ("PublishBudget.cs", 1),
        ]),
        ("It is a single write of a hint, which handles a failure of the store itself.",
        [
            ("AgeReports.cs", 4), ("StoredActorNames.cs", 2),
        ]),
    ];

    private static readonly string[] Packages =
        ["AspNetCore", "EntityFrameworkCore", "FusionCache", "Mqtt"];

    /// <summary>The same for the packages, whose paths follow "src/Gossip.".</summary>
    private static readonly (string Reason, (string File, int Count)[] Places)[] PackageExceptions =
    [
        ("It waits for the node, without which no job can run.",
        [
            ("AspNetCore/Embedding/EmbeddedApi.cs", 1), ("FusionCache/GossipBackplane.cs", 2),
            ("AspNetCore/SignalR/BackplaneService.cs", 1),
        ]),
        ("It only passes queued messages to connections, and a failure closes its connection.",
        [
            ("AspNetCore/SignalR/Clients/BatchWriter.cs", 1),
        ]),
        ("Its caller awaits it, and only leaves its tenant and its transaction behind.",
        [
            ("EntityFrameworkCore/Monitoring/DueRows.cs", 1),
        ]),
        ("A job gets its exception.",
        [
            ("EntityFrameworkCore/Relay/CopyCheck.cs", 1),
            ("EntityFrameworkCore/Relay/PublishedRows.cs", 1),
        ]),
        ("It is part of a connection or a request, and ends with it.",
        [
            ("AspNetCore/Api/Dashboard/DashboardFeed.cs", 2),
            ("AspNetCore/SignalR/Clients/LocalClient.cs", 1),
            ("AspNetCore/SignalR/Dispatcher.cs", 2), ("Mqtt/Connections/PacketSender.cs", 1),
            ("Mqtt/Delivery/ActiveSession.cs", 1), ("Mqtt/Delivery/ConnectionControl.cs", 2),
            ("Mqtt/Requests/RequestsFromClients.cs", 1), ("Mqtt/Transport/SocketConnection.cs", 2),
        ]),
        ("It only runs the callbacks of a cancellation on another thread.",
        [
            ("Mqtt/Access/Admission.cs", 1), ("Mqtt/Transport/PendingConnections.cs", 1),
        ]),
        ("One is such a cancellation, and one waits for a single message and reports its failure.",
        [
            ("Mqtt/Delivery/SharedWorker.cs", 2),
        ]),
        ("It only brings forward what the next request or the relay does in any case.",
        [
            ("AspNetCore/Api/NodeApi.cs", 1), ("EntityFrameworkCore/DbOutbox.cs", 1),
        ]),
    ];

    private static IEnumerable<string> PackageFiles =>
        from package in Packages
        from file in SourceTree.CSharp
        where file.StartsWith($"src/Gossip.{package}/", StringComparison.Ordinal)
        select file;

    [Fact]
    public void Background_work_is_a_job_unless_the_list_says_why_not()
    {
        var found =
            from file in SourceTree.CSharp
            where file.StartsWith($"{Library}Node/", StringComparison.Ordinal)
                || file.StartsWith($"{Library}Messaging/", StringComparison.Ordinal)
                || file.StartsWith($"{Library}Features/", StringComparison.Ordinal)
            let count = Unsupervised().Count(SourceTree.Read(file))
            where count > 0
            select $"{Path.GetFileName(file)} {count}";
        var listed = Exceptions.SelectMany(exception => exception.Places)
            .Select(place => $"{place.File} {place.Count}");

        Assert.Empty(found.Except(listed));
        Assert.Empty(listed.Except(found));
    }

    [Fact]
    public void Background_work_of_a_package_is_a_job_unless_the_list_says_why_not()
    {
        var found =
            from file in PackageFiles
            let count = Unsupervised().Count(SourceTree.Read(file))
            where count > 0
            select $"{file} {count}";
        var listed = PackageExceptions.SelectMany(exception => exception.Places)
            .Select(place => $"src/Gossip.{place.File} {place.Count}");

        Assert.Empty(found.Except(listed));
        Assert.Empty(listed.Except(found));
    }

    [Fact]
    public void No_package_has_its_own_loop_for_retries()
    {
        Assert.Matches(OwnLoop(), "catch (Exception e) { Log(e); } await Task.Delay(pause);");
        Assert.DoesNotContain(PackageFiles, file => OwnLoop().IsMatch(SourceTree.Read(file)));
    }

    [Theory]
    [InlineData("_ = Task.Run(Loop);", 1)]
    [InlineData("_running = Task.Factory.StartNew(Loop);", 1)]
    [InlineData("_ = new Source(node)\n    .RunAsync(stop);", 1)]
    [InlineData("_ = Load().ContinueWith(Report);", 1)]
    [InlineData("Ended = RunAsync();", 1)]
    [InlineData("_ = options.Check(); var ended = await RunAsync(_ => true);", 0)]
    public void The_scan_finds_what_it_forbids(string code, int count) =>
        Assert.Equal(count, Unsupervised().Count(code));

    /// <summary>A method that catches every exception and then waits, or a timed loop.</summary>
    [GeneratedRegex(@"\bcatch \(Exception\b(?:(?!\n    \})[\s\S])*?\bTask\.Delay\(|PeriodicTimer")]
    private static partial Regex OwnLoop();

    /// <summary>A discarded task, a task of the pool, or a loop that is kept in a member.</summary>
    [GeneratedRegex("""
        \b_\s=\s(?!await)[^;]*?(?:Async|Task\.Run|ContinueWith)\b
        | \bTask\.(?:Run|Factory)\b
        | \b(?:_[a-z]\w*|[A-Z]\w*)\s=\s(?:Run|Follow|Loop)Async\(\)
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Unsupervised();
}
