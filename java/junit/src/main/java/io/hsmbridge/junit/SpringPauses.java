package io.hsmbridge.junit;

import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ApplicationContextEvent;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.ContextStartedEvent;
import org.springframework.context.event.ContextStoppedEvent;

/**
 * Gives a cached context its HSM while Spring pauses and resumes it for other classes; see "Context
 * Pausing" in its reference.
 *
 * <p>Spring announces neither. So one bean of ours stops before all others, and one starts before
 * all others. Spring's event follows the last bean.
 */
final class SpringPauses implements ApplicationListener<ContextRefreshedEvent> {

  /** A bean that only stops, or only starts. */
  private record Trigger(boolean isRunning, Runnable action) implements SmartLifecycle {
    @Override
    public int getPhase() {
      return isRunning ? Integer.MAX_VALUE : Integer.MIN_VALUE;
    }

    @Override
    public boolean isAutoStartup() {
      return !isRunning;
    }

    @Override
    public void start() {
      action.run();
    }

    @Override
    public void stop() {
      action.run();
    }
  }

  /** The events of a pause and of a resumption are subclasses of these two. */
  private final class End implements ApplicationListener<ApplicationContextEvent> {
    @Override
    public void onApplicationEvent(ApplicationContextEvent event) {
      boolean isEnd = event instanceof ContextStoppedEvent || event instanceof ContextStartedEvent;
      if (isEnd && event.getApplicationContext() == context) {
        interlude.end();
      }
    }
  }

  private static final String FIRST_TO_STOP = "hsmbridge.firstToStop";
  private static final String FIRST_TO_START = "hsmbridge.firstToStart";

  private final ConfigurableApplicationContext context;
  private final Interlude interlude;

  private SpringPauses(ConfigurableApplicationContext context, Interlude interlude) {
    this.context = context;
    this.interlude = interlude;
  }

  /** Watches a context that has no beans yet. */
  static void watch(ConfigurableApplicationContext context, Interlude interlude) {
    context.addApplicationListener(new SpringPauses(context, interlude));
  }

  @Override
  public void onApplicationEvent(ContextRefreshedEvent event) {
    ConfigurableListableBeanFactory beans = context.getBeanFactory();
    if (event.getApplicationContext() == context && !beans.containsLocalBean(FIRST_TO_STOP)) {
      addTriggers(beans);
      // Only now: the program's listeners may use the HSM too, and the one added last is last.
      context.addApplicationListener(new End());
    }
  }

  /** The program's beans may have the same phases. Within a phase, dependencies decide. */
  private void addTriggers(ConfigurableListableBeanFactory beans) {
    for (String name : beans.getBeanNamesForType(SmartLifecycle.class, false, false)) {
      beans.registerDependentBean(name, FIRST_TO_STOP);
      beans.registerDependentBean(FIRST_TO_START, name);
    }
    add(beans, FIRST_TO_STOP, new Trigger(true, interlude::begin));
    add(beans, FIRST_TO_START, new Trigger(false, interlude::begin));
  }

  /** Adds a bean that Spring neither injects nor wraps in a proxy. */
  private static void add(ConfigurableListableBeanFactory beans, String name, Trigger trigger) {
    if (beans instanceof BeanDefinitionRegistry registry) {
      BeanDefinition definition = new RootBeanDefinition(Trigger.class);
      definition.setAutowireCandidate(false);
      definition.setRole(BeanDefinition.ROLE_INFRASTRUCTURE);
      registry.registerBeanDefinition(name, definition);
    }
    beans.registerSingleton(name, trigger);
  }
}
