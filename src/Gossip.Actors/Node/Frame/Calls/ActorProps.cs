using Akka.Actor;

namespace Gossip.Actors.Node.Frame.Calls;

/// <summary>
/// Creates <see cref="Props"/> from a delegate. Unlike the expression of <c>Props.Create</c>, a
/// delegate is not interpreted at run time, which matters to a node with thousands of topics.
/// </summary>
internal static class ActorProps
{
    public static Props Of<T>(Func<T> create)
        where T : ActorBase => Props.CreateBy(new Producer<T>(create));

    private sealed class Producer<T>(Func<T> create) : IIndirectActorProducer
        where T : ActorBase
    {
        public Type ActorType => typeof(T);

        public ActorBase Produce() => create();

        public void Release(ActorBase actor)
        {
        }
    }
}
