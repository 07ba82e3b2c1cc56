import{a as o,b as r,c as m}from"./chunk-4Q3GMYOY.js";import"./app.js";export{r as Unbound,m as UnboundPage,o as unboundText};
