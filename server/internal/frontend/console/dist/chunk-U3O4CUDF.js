import{a as o,b as r,c as m}from"./chunk-UQ3WOD2P.js";import"./app.js";export{r as Unbound,m as UnboundPage,o as unboundText};
