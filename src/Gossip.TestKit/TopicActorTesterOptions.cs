using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.TestKit;

/// <summary>Settings of a <see cref="TopicActorTester"/>.</summary>
public sealed record TopicActorTesterOptions
{
    /// <summary>The actor's own topic. The default is <c>test</c>.</summary>
    public string Topic { get; init; } = "test";

    /// <summary>
    /// Other topics that the actor's node has joined. As in a node, a public topic that
    /// <c>PublishMessage</c> is given as a string need not be listed.
    /// </summary>
    public IReadOnlyList<string> Topics { get; init; } = [];

    /// <summary>
    /// The actor's options. Its failure policy applies after the first failure instead of the
    /// third, and <see cref="FailurePolicy.Retry"/> waits for
    /// <see cref="TopicActorTester.ResumeAsync"/>.
    /// </summary>
    public TopicActorOptions ActorOptions { get; init; } = new();

    /// <summary>
    /// The actor system to run the actor in, such as <c>Sys</c> of Akka.TestKit. By default the
    /// tester creates one and terminates it.
    /// </summary>
    public ActorSystem? System { get; init; }

    /// <summary>The clock that gives messages their time.</summary>
    public TimeProvider TimeProvider { get; init; } = Clocks.Default;

    /// <summary>Receives what a node would log. By default it is discarded.</summary>
    public ILoggerFactory LoggerFactory { get; init; } = NullLoggerFactory.Instance;
}
