using System.ComponentModel;
using System.Reflection;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;

namespace Gossip.Tests.Library;

/// <summary>Checks what an editor offers to the author of an application.</summary>
public sealed class CompletionListTests
{
    private static readonly Type[] Exported = typeof(GossipNode).Assembly.GetExportedTypes();

    [Fact]
    public void Everything_obsolete_is_hidden()
    {
        // The compiler marks the constructors of types with required members as obsolete.
        var obsolete = Exported.SelectMany(type => type.GetMembers().Append(type))
            .Where(member => member is not ConstructorInfo
                && member.Module == typeof(GossipNode).Module
                && member.IsDefined(typeof(ObsoleteAttribute)))
            .ToArray();

        Assert.NotEmpty(obsolete);
        Assert.All(obsolete, member => Assert.True(IsHidden(member)));
    }

    [Theory]
    [InlineData(typeof(TopicCommit))]
    [InlineData(typeof(IConnection))]
    public void What_only_a_store_or_transport_needs_is_hidden(Type type) =>
        Assert.True(IsHidden(type));

    [Fact]
    public void No_method_of_the_main_namespace_needs_a_hidden_type() => Assert.Empty(
        from type in Exported
        where type.Namespace == typeof(GossipNode).Namespace && !IsHidden(type)
        from method in type.GetMethods()
        where !IsHidden(method)
        from used in method.GetParameters().Append(method.ReturnParameter)
            .SelectMany(parameter => WithArguments(parameter.ParameterType))
        where IsHidden(used)
        select $"{type.Name}.{method.Name} uses {used.Name}");

    private static IEnumerable<Type> WithArguments(Type type) =>
        type.GenericTypeArguments.SelectMany(WithArguments).Append(type);

    private static bool IsHidden(MemberInfo member) =>
        member.GetCustomAttribute<EditorBrowsableAttribute>(inherit: false)
            is { State: EditorBrowsableState.Never };
}
