using Microsoft.Extensions.DependencyInjection;

namespace Gossip.EntityFrameworkCore.Tests;

/// <summary>A clock that shows another time, but runs at the normal speed.</summary>
internal sealed class ShiftedClock : TimeProvider
{
    public TimeSpan Shift { get; set; }

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Shift;

    public void AddTo(IServiceCollection services) => services.AddSingleton<TimeProvider>(this);
}
