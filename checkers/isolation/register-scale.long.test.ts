import { describeScale } from "./register-scale.fixture.ts";

describeScale(1000, 100);
describeScale(2000, 20);
